package sourcetree

import (
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/process/writes"
)

// A View has the folder in which a test's process runs, and the paths that it may change.
type View struct {
	shm.View
	Writes *writes.Monitor // nil if the process may change any file

	copy *privateCopy // nil without a copy
}

// IsInPlace reports whether the process may be changing the user's files, so that it must be left to clean up.
func (v View) IsInPlace() bool { return v.Temporary != "" }

// Limit returns the time limit for a process that would otherwise have the limit usual. One that writes in place gets
// at least the time that go test allows.
func (v View) Limit(usual time.Duration) time.Duration {
	const goTestTimeout = 10 * time.Minute
	if v.IsInPlace() {
		return max(usual, goTestTimeout)
	}
	return usual
}

// copyMark stands for the folder of a copy in a text that must tell it from the repository.
const copyMark = "[private copy]"

// sourcePosition matches the rest of a path to a source file, in a position or in JSON.
var sourcePosition = regexp.MustCompile(`^[^\n:]*\.go[:"]`)

// UserPaths returns a text of the process with the user's paths in place of the paths of the copy. If the text also has
// a path of the repository itself, other than a position in its source, the paths of the copy begin with copyMark.
// Otherwise a message that compares two such paths would show equal ones.
func (v View) UserPaths(text string) string {
	if v.copy == nil || !strings.Contains(text, filepath.Base(v.copy.folder.path)) {
		return text
	}
	root, name := v.copy.repository.root, v.copy.repository.name
	replacer := func(mark, name string) *strings.Replacer {
		inCopy, volume := v.copy.pathOf(root), filepath.VolumeName(root)
		return strings.NewReplacer(inCopy, mark+name, filepath.ToSlash(inCopy), mark+filepath.ToSlash(name),
			v.copy.pathOf(volume), mark+volume)
	}
	for _, rest := range strings.Split(filepath.ToSlash(replacer("", "").Replace(text)), filepath.ToSlash(name))[1:] {
		if !sourcePosition.MatchString(rest) {
			return replacer(copyMark, name).Replace(text)
		}
	}
	return replacer("", name).Replace(text)
}

// view returns the view of a run of the suite in a copy, or in the user's repository if c is nil.
func (s *suite) view(c *privateCopy) View {
	v := View{View: shm.View{Zones: zoneOf(shm.ZoneStart, s.folder) + s.zones}, copy: c}
	if c != nil {
		v.Folder = c.pathOf(s.folder)
		v.Zones = zoneOf(shm.ZoneStart, v.Folder) + zoneOf(shm.ZoneCopy, c.pathOf(c.repository.root)) +
			zoneOf(shm.ZoneSource, c.repository.name) + zoneOf(shm.ZoneAround, c.folder.path) + s.zones + c.exits
	}
	v.Writes = &writes.Monitor{Zones: v.Zones}
	return v
}
