package vet

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Everything loads the package that pattern names in dir, and checks all of its files, even files that a simvet:outside
// comment exempts. With tests, that includes its test files. The error names what does not compile; the findings then
// cover the code that does compile.
//
// It reads the compiler's export data with package go/importer, so the go command must be of the release that has built
// this program. That holds for a test. Package simvet has the loader for other cases.
func Everything(dir, pattern string, tests bool) ([]Finding, error) {
	all, err := list(dir, pattern, tests)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", pattern, err)
	}
	exports := map[string]string{}
	for _, l := range all {
		exports[l.ImportPath] = l.Export
	}
	var loaded []Package
	var broken []error
	for _, l := range all {
		if l.DepOnly || strings.HasSuffix(l.ImportPath, ".test") { // the latter is the generated main function
			continue
		}
		p, err := l.load(exports)
		if err != nil {
			broken = append(broken, fmt.Errorf("load %s: %w", l.ImportPath, err))
			continue
		}
		loaded = append(loaded, p)
	}
	selection := Selection{Tests: tests, Files: func(string, *ast.File) bool { return true }}
	return CheckAll(loaded, selection, dir), errors.Join(broken...)
}

// listed is a package as go list describes it.
type listed struct {
	ImportPath, Dir, Export string
	DepOnly                 bool
	CompiledGoFiles         []string
	ImportMap               map[string]string
}

// list returns the packages that match a pattern, and their dependencies.
func list(dir, pattern string, tests bool) (all []listed, err error) {
	command := exec.Command("go", "list", "-e", "-deps", "-export", "-compiled", fmt.Sprint("-test=", tests),
		"-json=ImportPath,Dir,Export,DepOnly,CompiledGoFiles,ImportMap", "--", pattern)
	command.Dir = dir
	printed, err := command.Output()
	for decoder := json.NewDecoder(bytes.NewReader(printed)); err == nil && decoder.More(); {
		var l listed
		err = decoder.Decode(&l)
		all = append(all, l)
	}
	return all, err
}

// load parses a package and checks its types. The export data of each package is in the file that exports names.
func (l listed) load(exports map[string]string) (p Package, err error) {
	p.Fset = token.NewFileSet()
	for _, name := range l.CompiledGoFiles {
		if !filepath.IsAbs(name) {
			name = filepath.Join(l.Dir, name)
		}
		file, err := parser.ParseFile(p.Fset, name, nil, parser.ParseComments)
		if err != nil {
			return p, err
		}
		p.Files = append(p.Files, file)
	}
	config := types.Config{Importer: importer.ForCompiler(p.Fset, "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exports[cmp.Or(l.ImportMap[path], path)])
	})}
	p.Info = &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{},
		Uses: map[*ast.Ident]types.Object{}, Implicits: map[ast.Node]types.Object{},
		Selections: map[*ast.SelectorExpr]*types.Selection{},
	}
	path, _, _ := strings.Cut(l.ImportPath, " ") // a package with its test files is listed as "p [p.test]"
	p.Types, err = config.Check(path, p.Fset, p.Files, p.Info)
	return p, err
}
