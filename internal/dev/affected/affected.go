package main

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// unit is a package. Packages are named by their folders, such as "./core".
type unit struct {
	deps        []string // direct and indirect
	testImports []string
	testSource  string // the text of its test files
}

// everything lists the top-level files and folders whose change affects all tests.
var everything = []string{"go.mod", "go.sum", ".ci", "tools", ".golangci.yml", ".gitattributes"}

// libraries are the packages with which users' tests are built.
var libraries = []string{"./sim/cluster", "./sim/ops", "./sim/assert", "./sim/simtest"}

// builds lists, for each package, the packages that its tests compile without importing them.
var builds = map[string][]string{
	".":                                   {"./cmd/demo", "./scenarios/internal/player"},
	"./cmd/windtunnel":                    libraries,
	"./internal/search/clusterhost/nodes": {"./cmd/windtunnel", "./sim/cluster", "./internal/dev/e2e/deployed"},
	"./internal/search/demo":              {"./scenarios/internal/player"},
	"./internal/dev/e2e/hosts":            {"./cmd/windtunnel"},
	"./internal/dev/e2e/manual":           append([]string{"./cmd/windtunnel", "./load"}, libraries...),
	"./internal/dev/e2e/upgrade":          append([]string{"./cmd/windtunnel"}, libraries...),
	"./internal/search/gotest/run":        libraries,
	"./internal/search/gotest/typetest":   {"./sim/ops"},
	"./sim/mutate":                        {"./sim/simtest"},
}

// readsAll is the package whose tests read every file.
const readsAll = "./internal/dev/repolint"

// affected returns the sorted packages whose tests the changed files can affect.
func affected(all map[string]unit, files []string) (reached []string) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		uses := slices.Concat([]string{name}, all[name].testImports, builds[name])
		for _, used := range uses {
			uses = append(uses, all[used].deps...)
		}
		if slices.ContainsFunc(files, func(file string) bool { return reaches(all, file, name, uses) }) {
			reached = append(reached, name)
		}
	}
	return reached
}

// reaches reports whether a change of file can affect the tests of the package name. uses lists the packages that these
// tests compile.
func reaches(all map[string]unit, file, name string, uses []string) bool {
	top, _, _ := strings.Cut(file, "/")
	switch owner := ownerOf(all, file); {
	case name == readsAll, slices.Contains(everything, top):
		return true
	case owner == "." && !strings.HasSuffix(top, ".go"): // a page, stored data, or another module
		source := all[name].testSource
		return strings.Contains(source, "../"+top) || strings.Contains(source, `"`+top)
	case strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/"):
		return name == owner || slices.Contains(builds[name], owner)
	default:
		return slices.Contains(uses, owner)
	}
}

// ownerOf returns the innermost package in whose folder a file is.
func ownerOf(all map[string]unit, file string) string {
	for folder := path.Dir(file); folder != "."; folder = path.Dir(folder) {
		if _, is := all["./"+folder]; is {
			return "./" + folder
		}
	}
	return "."
}
