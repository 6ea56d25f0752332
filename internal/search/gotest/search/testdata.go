package search

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
)

// Failure files are in testdata by default. That can break tests that treat every file there as an input.

const moveFailures = "move it to .failures of the package, and search with --failures .failures"

// hasFailuresInTestdata reports whether a package has the default folder of failure files.
func hasFailuresInTestdata(p gotest.Package) bool {
	_, err := os.Stat(filepath.Join(p.Folder, gotest.DefaultFailures))
	return err == nil
}

// checkTestdata warns if a newly created testdata/failures breaks, or may break, a test that reads all of testdata.
// untouched has the packages that lacked this folder before the search.
func (r *roster) checkTestdata(untouched []gotest.Package) {
	for _, p := range untouched {
		if !hasFailuresInTestdata(p) {
			continue
		}
		folder := filepath.Join(p.Folder, gotest.DefaultFailures)
		r.build.tree.Refresh(p)
		others, _ := os.ReadDir(filepath.Dir(folder)) // If the folder cannot be read, no test reads it either.
		if broken := r.brokenReader(p); broken != "" {
			r.env.printf("warning: go test now fails: %s reads the new folder %s; %s\n",
				broken, ShortPath(folder), moveFailures)
		} else if len(others) > 1 { // A test may embed the folder, or may not have been selected.
			r.env.printf("%s is new; if a test reads all of testdata, %s\n", ShortPath(folder), moveFailures)
		}
	}
}

// brokenReader returns a test of a package that lists the folder testdata, and that passed without delays before the
// failure files were written but fails now. It returns "" if there is none.
func (r *roster) brokenReader(p gotest.Package) (scenario string) {
	for _, name := range slices.Sorted(maps.Keys(r.baselineOf)) {
		test, b := r.tests[name], r.baselineOf[name]
		if test.Package.Path != p.Path || !b.ListsTestdata || b.Found != nil {
			continue
		}
		test.RunServers = nil // Use a new process: package initialization or TestMain may list the folder.
		if now, err := test.Run(r.env.ctx, run.Options{}); err == nil && now.Failure != nil {
			return name
		}
	}
	return ""
}

// reportWrittenFiles says what has become of the files that runs have written into the repository.
func (b *Build) reportWrittenFiles() {
	if path := b.tree.TakeDiscarded(); path != "" {
		b.env.printf("writes of tests, such as to %s, went to a private copy; to update golden files, run go test\n",
			ShortPath(path))
	}
}
