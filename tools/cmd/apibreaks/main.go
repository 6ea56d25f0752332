// Apibreaks prints the changes of a module's API that break programs written for its earlier versions.
//
//	apibreaks PRESENT EARLIER...
//
// Each argument is a folder with the source of a version. Unlike the command apidiff, whose comparison it uses, it
// compiles nothing: it checks the types of the declarations, and skips the bodies of functions.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: apibreaks PRESENT EARLIER...")
	}
	l := loader{token.NewFileSet(), map[string]*ast.File{}}
	var present *apidiff.Module
	for _, folder := range os.Args[1:] {
		module, err := l.load(folder)
		if err != nil {
			log.Fatalf("read the API in %s: %v", folder, err)
		}
		if present == nil {
			present = module
			continue
		}
		if err := apidiff.ModuleChanges(module, present).TextIncompatible(os.Stdout, false); err != nil {
			log.Fatal(err)
		}
	}
}

// loader parses a file only once, because the versions share most of their dependencies.
type loader struct {
	positions *token.FileSet
	parsed    map[string]*ast.File // by path
}

// load returns the packages of the module in a folder that other modules can import.
func (l loader) load(folder string) (*apidiff.Module, error) {
	config := &packages.Config{
		Dir: folder, Env: append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off"), Mode: packages.NeedName,
	}
	all, err := packages.Load(config, "./...")
	if err != nil {
		return nil, err
	}
	var public []string
	for _, p := range all {
		if p.Name != "main" && !slices.Contains(strings.Split(p.PkgPath, "/"), "internal") {
			public = append(public, p.PkgPath)
		}
	}
	if len(public) == 0 {
		return nil, fmt.Errorf("none of its %d packages is public", len(all))
	}
	config.Mode |= packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedModule
	roots, err := packages.Load(config, public...)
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
