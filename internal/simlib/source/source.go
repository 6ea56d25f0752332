// Package source says to which code the file of a stack frame belongs: to the simulator, to a module, or to the
// standard library. The key of a failure has a path relative to its module, so that it is the same in every clone, and
// with -trimpath.
//
// It reads go.mod files, so a binary that runs without its source gets only the base names of files.
//
//simvet:outside it reads the source tree, for reports
package source

import (
	"os"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
)

// IsSimulator reports whether a file belongs to package sim or check. The name of a function would not do: a function
// literal has the name of the caller into which its function was inlined.
func IsSimulator(file string) bool {
	_, self, _, _ := runtime.Caller(0)
	sim, folder := path.Join(self, "../../../../sim"), path.Dir(file)
	return (folder == sim || folder == sim+"/check") && !strings.HasSuffix(file, "_test.go")
}

// InModule returns the file's path relative to the root of its module. ok is false for the standard library. In
// a binary built with -trimpath, paths begin with the path of the module.
func InModule(file string) (relative string, ok bool) {
	if !filepath.IsAbs(file) && !strings.HasPrefix(file, "/") { // A binary for Windows may be built on Unix.
		info, known := debug.ReadBuildInfo()
		if !known {
			return file, true
		}
		if rest, ours := strings.CutPrefix(file, info.Main.Path+"/"); ours {
			return rest, true
		}
		return file, strings.Contains(file, "@") // a dependency's path has a version; the standard library's does not
	}
	for folder := filepath.Dir(file); ; folder = filepath.Dir(folder) {
		if text, err := os.ReadFile(filepath.Join(folder, "go.mod")); err == nil {
			relative, err := filepath.Rel(folder, file)
			return filepath.ToSlash(relative), err == nil && !strings.HasPrefix(string(text), "module std\n")
		}
		if folder == filepath.Dir(folder) {
			return filepath.Base(file), true // the source is not available, so only the name is certain
		}
	}
}
