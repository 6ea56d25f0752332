package shm

// A View says where a run finds its files, and which of them it may change. With the zero value, the run uses the
// user's files.
type View struct {
	Folder    string // the working directory in a copy of the repository; empty without a copy
	Temporary string // a TMPDIR that the caller makes and removes; empty if the run needs its own
	Zones     Zones
}

// The limits of a View, in bytes.
const (
	MaxZones = 256 << 10
	MaxPath  = 8 << 10
)

// A Zone classifies a path by its owner, which decides whether a run may change the path.
type Zone byte

// The zones of paths. A path that no zone contains has ZoneClosed.
const (
	ZoneClosed    Zone = 'x' // The path belongs to the user, and must not be changed.
	ZoneTemporary Zone = 't' // The path is in the TMPDIR of the run.
	ZoneShared    Zone = 's' // The path is in a folder for the temporary files or the caches of all programs.
	ZoneCopy      Zone = 'c' // The path is in the run's private copy of the repository.
	ZoneAround    Zone = 'a' // The path is beside a copy. There, links stand in for the neighbors of the repository.
	ZoneStart     Zone = '.' // Not a real zone: the entry names the first working directory.
	ZoneSource    Zone = 'o' // Not a real zone: the entry names the original repository, as the compiler saw it.
	ZoneHome      Zone = 'h' // Not a real zone: the entry names the run's private home folder, which has ZoneCopy.
)

// Zones is a list of folders with their zones. Each entry has the zone, a clean path with slashes, and ZoneEnd.
type Zones string

// ZoneEnd ends an entry of Zones. It is not zero, because Zones may be the value of an environment variable.
const ZoneEnd = '\x1f'

// Cut returns the first entry of z, and the other entries. z must not be empty.
func (z Zones) Cut() (zone Zone, folder string, rest Zones) {
	end := 1
	for z[end] != ZoneEnd {
		end++
	}
	return Zone(z[0]), string(z[1:end]), z[end+1:]
}

// Folder returns the first folder of a zone, or "".
func (z Zones) Folder(wanted Zone) string {
	for z != "" {
		zone, folder, rest := z.Cut()
		if zone == wanted {
			return folder
		}
		z = rest
	}
	return ""
}

// Of returns the zone in which a change of a clean path takes place. That is the zone of the innermost folder that
// contains the path; if the folder is listed twice, the first entry wins. A folder that contains a closed folder is
// closed itself, because it could be removed or moved.
func (z Zones) Of(path string) Zone {
	found := ZoneClosed
	for longest := 0; z != ""; {
		zone, folder, rest := z.Cut()
		z = rest
		switch {
		case zone == ZoneStart, zone == ZoneSource, zone == ZoneHome:
		case zone == ZoneClosed && IsBelow(folder, path):
			return zone
		case len(folder) > longest && IsBelow(path, folder):
			found, longest = zone, len(folder)
		}
	}
	return found
}

// IsOpen reports whether a run may change the paths of the zone.
func (z Zone) IsOpen() bool { return z == ZoneTemporary || z == ZoneShared || z == ZoneCopy }

// IsBelow reports whether a clean path equals folder, or lies below it.
func IsBelow(path, folder string) bool {
	n := len(folder)
	return n > 0 && len(path) >= n && path[:n] == folder && (len(path) == n || path[n] == '/')
}

// isAbsolute reports whether a path begins at the root or, where the separator is a backslash, with a drive.
func isAbsolute(path string, separator byte) bool {
	return path != "" && (path[0] == '/' || path[0] == separator) || separator != '/' && len(path) > 1 && path[1] == ':'
}

// ResolvePath makes a path absolute and clean, with slashes, and returns it as a slice of buffer. folder is the working
// directory in the same form, with "" for the root. A path that does not fit is cut after its last element that fits.
func ResolvePath(buffer *[MaxPath]byte, folder, path string, separator byte) []byte {
	const long = `\\?\`
	n := 0
	if separator != '/' && len(path) > len(long) && path[:len(long)] == long {
		path = path[len(long):]
	}
	if !isAbsolute(path, separator) {
		n = copy(buffer[:], folder)
	} else if path[0] != '/' && path[0] != separator {
		n, path = copy(buffer[:], path[:2]), path[2:]
	}
	for path != "" {
		end := 0
		for end < len(path) && path[end] != '/' && path[end] != separator {
			end++
		}
		switch name := path[:end]; {
		case name == "" || name == ".":
		case name == "..":
			for at := n - 1; at >= 0; at-- {
				if buffer[at] == '/' {
					n = at
					break
				}
			}
		case n+1+end > MaxPath:
			return buffer[:n]
		default:
			buffer[n] = '/'
			n += 1 + copy(buffer[n+1:], name)
		}
		path = path[min(end+1, len(path)):]
	}
	return buffer[:n]
}
