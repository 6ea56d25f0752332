package gotest

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// DefaultFailures is the folder of a package's failure files, unless Package.Failures names another.
const DefaultFailures = "testdata/failures"

// CheckFailureFolder returns an error unless a path can be Package.Failures. The go command must ignore the folder,
// because the failures of generated programs are also written as tests.
func CheckFailureFolder(folder string) error {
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

// FailureFolder returns the folder for the failure files of the package. It is below the package's own folder or, for a
// package in the module cache, below the given folder.
func (p Package) FailureFolder(folder string) string {
	if !p.Cached {
		folder = p.Folder
	}
	return filepath.Join(folder, cmp.Or(p.Failures, DefaultFailures))
}
