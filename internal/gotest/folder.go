package gotest

import (
	"cmp"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/shards"
)

// Files is the state of the files in a package's folder.
type Files map[string]fileState

type fileState struct {
	size    int64
	changed time.Time
}

// maxFiles is the largest number of files that are looked at.
const maxFiles = 20000

// Files returns the state of the package's folder and of the folders below it.
func (p Package) Files() Files {
	files := Files{}
	root := p.Folder + string(filepath.Separator) // With the separator, WalkDir enters a folder that is a link.
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || len(files) == maxFiles {
			return fs.SkipAll // A test cannot write where the walk cannot read.
		}
		if entry.IsDir() && path != root && shards.IsFolder(path) {
			return fs.SkipDir // Searches write to this folder; tests do not.
		}
		if entry.IsDir() && path == filepath.Join(root, ".git") {
			return fs.SkipDir // Even read-only commands, such as git status, rewrite .git/index.
		}
		if info, err := entry.Info(); err == nil && !entry.IsDir() {
			files[path] = fileState{info.Size(), info.ModTime()}
		}
		return nil
	})
	return files
}

// Written returns a file that is new or different since before, relative to the package's folder, or nothing.
func (p Package) Written(before Files) string {
	for path, now := range p.Files() {
		if before[path] != now {
			if short, err := filepath.Rel(p.Folder, path); err == nil {
				return short
			}
		}
	}
	return ""
}

// DefaultFailures is the folder of a package's failure files, unless Package.Failures names another.
const DefaultFailures = "testdata/failures"

// CheckFailures returns an error unless a path can be Package.Failures. The go command must ignore the folder, because
// the failures of generated programs are also written as tests.
func CheckFailures(folder string) error {
	isIgnored := func(name string) bool {
		return name == "testdata" || name != "." && strings.IndexAny(name, "._") == 0
	}
	names := strings.Split(filepath.Clean(folder), string(filepath.Separator))
	if !filepath.IsLocal(folder) || !slices.ContainsFunc(names, isIgnored) {
		return fmt.Errorf("%q must be a directory within each package that the go command ignores, "+
			"such as .failures, _failures or one in testdata", folder)
	}
	return nil
}

// FailureFolder returns the folder for the failure files of the package. For a package in the module cache, it is
// below folder.
func (p Package) FailureFolder(folder string) string {
	if !p.Cached {
		folder = p.Folder
	}
	return filepath.Join(folder, cmp.Or(p.Failures, DefaultFailures))
}
