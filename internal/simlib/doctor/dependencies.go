package doctor

import (
	"go/build"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/vet"
	"github.com/windtunnel/windtunnel/sim/check"
)

// maxDependencies is the maximum number of imported packages to examine, because loading a package takes about a
// second.
const maxDependencies = 12

// suspectsInDependencies looks for the cause of nondeterminism in imported packages. stack is the call stack of the
// first event at which two runs differ, and sources are the packages on that stack. It returns the suspects (uses of
// something that simvet bans) in the packages that are called on the way to that event, and in the packages that these
// call.
func suspectsInDependencies(sources []*source, stack []check.Place) []suspect {
	var found []suspect
	known := map[string]bool{}
	for i := 0; i < len(sources); i++ {
		caller := sources[i]
		for _, name := range slices.Sorted(maps.Keys(caller.imports)) {
			imported, names := caller.imports[name], caller.calledNames(name, stack)
			if len(names) == 0 || known[imported] || len(known) == maxDependencies || !shouldExamine(imported) {
				continue
			}
			known[imported] = true
			findings, err := vet.Everything(caller.folder, imported, false)
			if err != nil || len(findings) == 0 {
				continue // the package's source is not available, or has no findings
			}
			file := findings[0].Position.Filename
			if !filepath.IsAbs(file) {
				file = filepath.Join(caller.folder, file)
			}
			called := readSource(filepath.Dir(file))
			called.called = names
			sources = append(sources, called)
			for _, finding := range findings {
				finding.Position.Filename = filepath.Join(called.folder, filepath.Base(finding.Position.Filename))
				found = append(found, called.suspects(finding, stack)...)
			}
		}
	}
	return found
}

// calledNames returns the identifiers of an imported package that the functions of s call on the way to the event at
// which the runs differ. name is the name under which s imports that package.
func (s *source) calledNames(name string, stack []check.Place) map[string]bool {
	called := map[string]bool{}
	for f := range s.depths(stack) { // the functions of s that the stack reaches
		if leading := f.namesLeadingTo(stack); leading[name] {
			for _, selected := range f.selects[name] {
				if leading[selected] {
					called[selected] = true
				}
			}
		}
	}
	return called
}

// shouldExamine excludes the standard library, whose functions are judged where they are called, and the
// packages that run the simulation.
func shouldExamine(imported string) bool {
	if _, err := os.Stat(filepath.Join(build.Default.GOROOT, "src", imported)); err == nil {
		return false
	}
	simulator := strings.HasPrefix(imported, "github.com/windtunnel/windtunnel/sim") ||
		imported == "github.com/windtunnel/windtunnel/core"
	return !simulator || strings.Contains(imported, "/internal/")
}

// packageName returns the most likely name of a package whose import has no explicit name.
func packageName(imported string) string {
	name := path.Base(imported)
	if len(name) > 1 && name[0] == 'v' && strings.Trim(name[1:], "0123456789") == "" {
		name = path.Base(path.Dir(imported))
	}
	return name
}
