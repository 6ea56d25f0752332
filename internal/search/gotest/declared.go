package gotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
)

// testName matches the functions that go test runs as tests, and TestMain.
var testName = regexp.MustCompile(`^Test($|\P{Ll})`)

// DeclaredTests returns the tests that the package's source declares, as far as the source can be parsed. Use it for a
// package whose binary cannot list its tests.
func (p Package) DeclaredTests() (names []string) {
	for _, name := range p.testFiles {
		path := p.CompiledFile(filepath.Join(p.Folder, name))
		file, _ := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if file == nil {
			continue
		}
		for _, declaration := range file.Decls {
			f, ok := declaration.(*ast.FuncDecl)
			if ok && f.Recv == nil && f.Name.Name != "TestMain" && testName.MatchString(f.Name.Name) {
				names = append(names, f.Name.Name)
			}
		}
	}
	return names
}
