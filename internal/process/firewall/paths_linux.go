package firewall

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"syscall"
)

// A place is a file that a caller has named. It need not exist. The caller is the process whose system call (type call)
// is suspended while the firewall examines it.
type place struct {
	// path is absolute, and without the symbolic links that the call follows. It is empty if the file has no name.
	path string
	// route is the path by which this process reaches the file. It begins at one of the caller's links in /proc if path
	// is too long, or if the caller may have mounts that this process does not see. Otherwise it equals path, which is
	// faster to follow.
	route string
}

// unnamed is the element of a path that stands for a folder that is too deep for the kernel to report its name.
const unnamed = "/\x00"

func isTooLong(path string) bool {
	return len(path) >= syscall.PathMax || strings.Contains(path, unnamed)
}

// shortenedPath returns a path or, if the path is too long, its deepest ancestor that is short enough.
func shortenedPath(name string) string {
	name, _, _ = strings.Cut(name, unnamed)
	for len(name) >= syscall.PathMax {
		name = path.Dir(name)
	}
	return name
}

// parentOf returns the route to the folder that contains a file. path.Dir would drop the link at which a route begins.
func parentOf(route string) string {
	if strings.HasSuffix(route, "/.") || strings.HasSuffix(route, "/..") {
		return route + "/.."
	}
	return route[:min(len(route), max(1, strings.LastIndexByte(route, '/')))]
}

// isNameless reports whether a link in /proc leads to a pipe, a socket, or a file that is in no folder.
func isNameless(link string) bool {
	return strings.HasSuffix(link, " (deleted)") || !path.IsAbs(link) && strings.Contains(link, ":")
}

func (c call) lstat(p place) (fs.FileInfo, error) {
	return readProc(c, func() (fs.FileInfo, error) { return os.Lstat(p.route) })
}

// direct returns the place with the fastest route that still leads to the right file.
func (c call) direct(p place) place {
	if !c.hasMounts && !isTooLong(p.path) {
		p.route = p.path
	}
	return p
}

// folder returns where a link in /proc, such as the caller's "cwd", leads.
func (c call) folder(link string) (place, error) {
	text, err := c.readLink(link)
	if errors.Is(err, syscall.ENAMETOOLONG) {
		text, err = c.climb(link)
	}
	if errors.Is(err, syscall.ENOENT) {
		return place{}, syscall.EBADF
	} else if err != nil {
		return place{}, errUnreadable
	}
	return place{text, link + "/."}, nil
}

// climb returns the path of a very deep folder: the path of an ancestor, followed by the constant unnamed for each
// further level.
func (c call) climb(link string) (string, error) {
	const onlyPath = 0o10000000 // O_PATH
	const flags = onlyPath | syscall.O_DIRECTORY | syscall.O_CLOEXEC
	folder, err := readProc(c, func() (int, error) { return syscall.Open(link, flags, 0) })
	for levels := 0; err == nil; levels++ {
		current := folder
		text, linkErr := c.readLink("/proc/self/fd/" + strconv.Itoa(current))
		if !errors.Is(linkErr, syscall.ENAMETOOLONG) {
			return text + strings.Repeat(unnamed, levels), errors.Join(linkErr, syscall.Close(current))
		}
		folder, err = syscall.Openat(current, "..", flags, 0)
		_ = syscall.Close(current) // The descriptor has no data.
	}
	return "", err
}

// openFile is like folder, but the link may lead to any kind of file.
func (c call) openFile(link string) (place, error) {
	p, err := c.folder(link)
	switch {
	case err != nil && c.isDeepAndWritable(link), isNameless(p.path):
		return place{}, nil
	case err != nil, isTooLong(p.path):
		return p, err
	case !c.hasMounts:
		return c.direct(p), nil
	}
	// The route to a file cannot begin at the file's own link, because a file has no "..".
	root, err := c.folder(c.proc("root"))
	p.route = root.route + strings.TrimPrefix(p.path, strings.TrimSuffix(root.path, "/"))
	return p, err
}

// isDeepAndWritable reports whether a descriptor is open for writing, and its path is too long to read. The folder of
// such a file cannot be found, but the file was checked when it was opened.
func (c call) isDeepAndWritable(link string) bool {
	_, linkErr := c.readLink(link)
	info, err := c.lstat(place{route: link})
	return errors.Is(linkErr, syscall.ENAMETOOLONG) && err == nil && info.Mode()&0o200 != 0 &&
		strings.Contains(link, "/fd/")
}

// step returns the place of an entry of a folder.
func (c call) step(folder place, element string) place {
	if element == "" {
		return folder
	}
	next := place{path.Join(folder.path, element), folder.route + "/" + element}
	if next.path == "/proc/self" || next.path == "/proc/thread-self" {
		next.path = path.Clean(c.proc(""))
	}
	if strings.HasPrefix(next.path, "/proc/") {
		next.route = next.path
	}
	return next
}

// resolve follows a name as the kernel does for the caller; see path_resolution(7). root and base are the caller's
// links to the folders at which absolute and relative names begin.
func (c call) resolve(root, base, name string, followsLast bool) (at place, exists bool, err error) {
	const maxLinks = 40
	if path.IsAbs(name) {
		base = root
	}
	if at, err = c.folder(c.proc(base)); err != nil {
		return place{}, false, err
	} else if !path.IsAbs(at.path) {
		return place{}, false, syscall.ENOTDIR
	}
	for followed := 0; ; {
		var element string
		element, name, _ = strings.Cut(strings.TrimLeft(name, "/"), "/")
		next, isLast := c.step(at, element), strings.Trim(name, "/") == ""
		text, err := c.readLink(c.direct(next).route)
		// The kernel does not follow the text of a link such as /proc/1/cwd, but jumps to the file.
		jumps := strings.HasPrefix(next.path, "/proc/") &&
			(path.IsAbs(text) || isLast && isNameless(text) || errors.Is(err, syscall.ENAMETOOLONG))
		isNoLink := errors.Is(err, syscall.EINVAL)
		switch {
		case isLast && errors.Is(err, syscall.ENOENT):
			return c.direct(next), false, nil
		case err != nil && !isNoLink && !jumps:
			return place{}, false, err
		case isLast && (isNoLink || !followsLast):
			return c.direct(next), true, nil
		case isNoLink:
			at = next
			continue
		case followed == maxLinks:
			return place{}, false, syscall.ELOOP
		case jumps && isLast:
			at, err = c.openFile(next.route)
			return at, err == nil, err
		case jumps:
			at, err = c.folder(next.route)
			text = ""
		case path.IsAbs(text):
			at, err = c.folder(c.proc(root))
		}
		if err != nil {
			return place{}, false, err
		}
		name, followed = text+"/"+name, followed+1
	}
}
