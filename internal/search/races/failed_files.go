package races

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// routineProbe matches the paths that runtimes and SQLite look for in each start, and do not need.
var routineProbe = regexp.MustCompile(`^/(usr|lib|lib64|proc|sys|dev)/|/(lib|node_modules|__pycache__)/|` +
	`^/etc/(ssl|pki|php|ld\.so|localtime|gai\.conf)|\.(so[.\d]*|rb|pyc|_pth|cnf)$|-(journal|wal|shm)$|` +
	`(pyvenv\.cfg|pybuilddir\.txt|package\.json|php[-\w]*\.ini|mime\.types)$|^<|^$`)

// describeFailedFiles lists the files that a failing service could not open, as lines for an error message, or returns
// "". The simulated disk may lack a file that the real machine has, and many programs do not say which file they miss.
func describeFailedFiles(failures []fs.PathError, isGo bool) string {
	const maxShown, maxInFolder = 8, 2 // A cache may miss many files.
	inFolder := map[string]int{}
	var paths, lines []string
	for _, f := range failures {
		isRoutine := f.Op == "read" && routineProbe.MatchString(f.Path) || strings.Contains(f.Path, "__pycache__")
		if isRoutine || slices.Contains(paths, f.Path) || len(paths) == maxShown {
			continue
		}
		folder := path.Dir(f.Path)
		inFolder[folder]++
		if inFolder[folder] > maxInFolder && len(folder) > 1 {
			continue
		}
		line := "\n  " + f.Error()
		if local := strings.TrimLeft(strings.TrimPrefix(f.Path, "./"), "/"); isGo && fs.ValidPath(local) {
			if _, err := os.Stat(local); err == nil && os.IsNotExist(f.Err) {
				line += " (your folder has it: name it with --files, beside the other files that the service needs)"
			}
		}
		paths, lines = append(paths, f.Path), append(lines, line)
	}
	if lines == nil {
		return ""
	}
	return "\nthese file operations have failed on the simulated disk, which may be harmless:" + strings.Join(lines, "")
}
