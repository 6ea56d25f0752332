// Apibreaks prints the changes of a module's supported API that break programs written for a release.
//
//	apibreaks RELEASED PRESENT
//
// Each argument is a folder with the source of a version. The supported packages are those that its doc.go lists.
//
// Unlike the command apidiff, whose comparison it uses, it compiles nothing: it checks the types of the declarations,
// and skips the bodies of functions.
package main

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: apibreaks RELEASED PRESENT")
	}
	l := loader{token.NewFileSet(), map[string]*ast.File{}}
	load := func(folder string) *apidiff.Module {
		module, err := l.load(folder)
		if err != nil {
			log.Fatalf("read the API in %s: %v", folder, err)
		}
		return module
	}
	changes := apidiff.ModuleChanges(load(os.Args[1]), load(os.Args[2]))
	if err := changes.TextIncompatible(os.Stdout, false); err != nil {
		log.Fatal(err)
	}
}

// supported returns the patterns of the packages that the doc.go of a folder lists as its supported API.
func supported(folder string) (patterns []string, _ error) {
	text, err := os.ReadFile(filepath.Join(folder, "doc.go"))
	if err != nil {
		return nil, err
	}
	_, section, _ := strings.Cut(string(text), "// # Supported API\n")
	section, _, _ = strings.Cut(section, "// # ")
	for line := range strings.Lines(section) {
		if list, isList := strings.CutPrefix(line, "//\t"); isList {
			for name := range strings.FieldsSeq(list) {
				patterns = append(patterns, "./"+name)
			}
		}
	}
	if len(patterns) == 0 {
		return nil, errors.New(`doc.go lists no packages under "Supported API"`)
	}
	return patterns, nil
}

// loader parses a file only once, because the versions share most of their dependencies.
type loader struct {
	positions *token.FileSet
	parsed    map[string]*ast.File // by path
}

// load returns the supported packages of the module in a folder, without its commands.
func (l loader) load(folder string) (*apidiff.Module, error) {
	patterns, err := supported(folder)
	if err != nil {
		return nil, err
	}
	config := &packages.Config{
		Dir: folder, Env: append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off"), Mode: packages.NeedName,
	}
	all, err := packages.Load(config, patterns...)
	if err != nil {
		return nil, err
	}
	var libraries []string
	for _, p := range all {
		if p.Name != "main" {
			libraries = append(libraries, p.PkgPath)
		}
	}
	config.Mode |= packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedModule
	roots, err := packages.Load(config, libraries...)
	if err != nil {
		return nil, err
	}
	for p := range packages.Postorder(roots) {
		if p.Types, err = l.check(p); err != nil {
			return nil, err
		}
	}
	module := &apidiff.Module{Path: roots[0].Module.Path}
	for _, p := range roots {
		module.Packages = append(module.Packages, p.Types)
	}
	return module, nil
}

// check returns the declarations of a package whose imports have been checked.
func (l loader) check(p *packages.Package) (*types.Package, error) {
	if len(p.Errors) > 0 {
		return nil, p.Errors[0]
	}
	if p.PkgPath == "unsafe" {
		return types.Unsafe, nil
	}
	var files []*ast.File
	for _, path := range p.GoFiles {
		if l.parsed[path] == nil {
			file, err := parser.ParseFile(l.positions, path, nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			l.parsed[path] = file
		}
		files = append(files, l.parsed[path])
	}
	config := types.Config{IgnoreFuncBodies: true, Importer: imports(p.Imports)}
	return config.Check(p.PkgPath, l.positions, files, nil)
}

type imports map[string]*packages.Package

func (i imports) Import(path string) (*types.Package, error) { return i[path].Types, nil }
