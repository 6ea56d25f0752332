package vet

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
)

// A Finding is one violation that would make a run irreproducible.
type Finding struct {
	Position token.Position
	Message  string // "what: use what instead: why"

	violation violation
}

func (f Finding) String() string { return fmt.Sprintf("%s: %s", f.Position, f.Message) }

// Package is a package with its syntax and types.
type Package struct {
	Fset  *token.FileSet
	Files []*ast.File
	Types *types.Package
	Info  *types.Info
}

// Selection says which files of a package are checked. Generated files never are.
type Selection struct {
	Tests     bool // adds test files
	TestTasks bool // adds the functions of test files that take a core.Env
	// Files selects the files. Nil selects all, unless the package is marked with //simvet:outside.
	Files func(packagePath string, file *ast.File) bool
}

// Check calls found for each violation in the selected files of a package.
func Check(p Package, s Selection, found func(token.Pos, Finding)) {
	files, reports := checkedFiles(p.Files)
	if s.Files != nil {
		files, reports = slices.Clone(p.Files), nil
	}
	files = slices.DeleteFunc(files, func(f *ast.File) bool {
		return ast.IsGenerated(f) || !s.Tests && isTest(p.Fset, f) || s.Files != nil && !s.Files(p.Types.Path(), f)
	})
	if len(files) > 0 {
		v := &checker{fset: p.Fset, pkg: p.Types, info: p.Info}
		reports = append(reports, v.vet(p.Files, files)...)
	}
	if s.TestTasks {
		reports = append(reports, testTasks(p)...)
	}
	for _, r := range reports {
		found(r.pos, r.finding(p.Fset.Position(r.pos)))
	}
}

// CheckAll returns the findings of several packages, sorted by position. Files under dir are named relative to it.
func CheckAll(packages []Package, s Selection, dir string) []Finding {
	var findings []Finding
	for _, p := range packages {
		Check(p, s, func(_ token.Pos, f Finding) {
			f.Position.Filename = relative(dir, f.Position.Filename)
			findings = append(findings, f)
		})
	}
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(strings.Compare(a.Position.Filename, b.Position.Filename),
			cmp.Compare(a.Position.Offset, b.Position.Offset), strings.Compare(a.Message, b.Message))
	})
	// A package is loaded a second time for its tests, so findings may be duplicated.
	return slices.Compact(findings)
}

func isTest(fset *token.FileSet, f *ast.File) bool {
	return strings.HasSuffix(fset.File(f.FileStart).Name(), "_test.go")
}

// testTasks checks the functions that take a core.Env in the test files of a package. They are allowed to print.
func testTasks(p Package) (reports []report) {
	files, _ := checkedFiles(p.Files)
	files = slices.DeleteFunc(files, func(f *ast.File) bool { return ast.IsGenerated(f) || !isTest(p.Fset, f) })
	var tasks []*ast.BlockStmt
	for _, f := range files {
		tasks = append(tasks, untypedFile{f, importNames(f)}.tasks(f)...)
	}
	if len(tasks) == 0 {
		return nil
	}
	v := &checker{fset: p.Fset, pkg: p.Types, info: p.Info, reportsUses: true}
	for _, r := range v.vet(p.Files, files) {
		inTask := slices.ContainsFunc(tasks, func(task *ast.BlockStmt) bool {
			return task.Pos() <= r.pos && r.pos < task.End()
		})
		if inTask && r.why != reasonOutput {
			reports = append(reports, r)
		}
	}
	return reports
}

// relative returns the name of a file relative to dir if it is inside dir.
func relative(dir, file string) string {
	root, err := filepath.Abs(dir)
	if err != nil {
		return file
	}
	// The go command resolves symbolic links in file names, unless $PWD names the folder through them.
	resolved, _ := filepath.EvalSymlinks(root)
	for _, folder := range []string{root, resolved} {
		if name, err := filepath.Rel(folder, file); err == nil && filepath.IsLocal(name) {
			return filepath.ToSlash(name)
		}
	}
	return file
}
