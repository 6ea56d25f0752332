package gotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// listedFields names the fields of listedPackage for go list.
const listedFields = "ImportPath,Dir,Standard,Incomplete,GoFiles,CgoFiles,Imports,Deps"

// listedPackage is a package as go list -test describes it. The test binary of package a is "a.test", and "a [a.test]"
// is a with its tests.
type listedPackage struct {
	ImportPath, Dir      string
	Standard, Incomplete bool
	GoFiles, CgoFiles    []string
	Imports, Deps        []string

	// readSources sets the following fields for a package in the repository. Paths are relative to the repository's
	// root.
	folder string   // empty for a package outside the repository
	files  []string // the source files, after symbolic links were followed
	words  []string // the pathWords of its string literals
}

// An importGraph has packages by their ImportPath.
type importGraph map[string]*listedPackage

// readSources reads the packages that are in the repository.
func (g importGraph) readSources(root string) {
	inRepository := func(name string) (relative string, ok bool) {
		name, err := filepath.EvalSymlinks(name)
		if err != nil {
			return "", false
		}
		relative, err = filepath.Rel(root, name)
		return filepath.ToSlash(relative), err == nil && filepath.IsLocal(relative)
	}
	for _, p := range g {
		folder, ok := inRepository(p.Dir)
		if !ok || p.Standard || p.Dir == "" {
			continue
		}
		p.folder = folder
		for _, name := range slices.Concat(p.GoFiles, p.CgoFiles) {
			if filepath.IsAbs(name) { // An absolute name is a file that the go command has generated.
				continue
			}
			name = filepath.Join(p.Dir, name)
			if file, ok := inRepository(name); ok {
				p.files = append(p.files, file)
			}
			words, err := literalWords(name)
			p.words, p.Incomplete = append(p.words, words...), p.Incomplete || err != nil
		}
	}
}

// literalWords returns the pathWords of the string literals in a Go file, except its import paths.
func literalWords(file string) (words []string, err error) {
	syntax, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	ast.Inspect(syntax, func(node ast.Node) bool {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			words = append(words, pathWords(literal.Value)...)
		}
		_, isImport := node.(*ast.ImportSpec)
		return !isImport
	})
	slices.Sort(words)
	return slices.Compact(words), nil
}

// pathWords returns the elements of the paths that a text may contain, and their extensions.
func pathWords(text string) []string {
	isSeparator := func(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune("/=\"`", c) }
	words := strings.FieldsFunc(text, isSeparator)
	for _, word := range words {
		if extension := path.Ext(word); len(extension) > 1 {
			words = append(words, extension)
		}
	}
	return words
}

// programRunners are the packages by which a test builds, loads or starts code that it does not import.
var programRunners = []string{"os/exec", "plugin", "go/build", "github.com/windtunnel/windtunnel/sim/cluster"}

// inputs describes the files of the repository on which the tests of a package may depend.
type inputs struct {
	all     bool            // any file may matter
	folders map[string]bool // the folders of the packages that the tests are built from
	trees   []string        // Any file below these folders may be embedded or read.
	files   map[string]bool // the source files that the tests are built from
	words   map[string]bool // the pathWords of the string literals in these files
}

// inputsOf returns the files and folders on which a package's tests may depend.
func (g importGraph) inputsOf(tested string) inputs {
	binary := g[tested+".test"]
	if binary == nil || binary.Incomplete || binary.folder == "" { // broken, or unknown to git
		return inputs{all: true}
	}
	in := inputs{folders: map[string]bool{}, files: map[string]bool{}, words: map[string]bool{}}
	in.trees = []string{binary.folder} // The tests run in this folder, so they may read any file below it.
	for _, name := range binary.Deps {
		p := g[name]
		if p != nil && p.Standard {
			continue
		}
		if p == nil || p.Incomplete || slices.ContainsFunc(p.Imports, runsPrograms) {
			return inputs{all: true}
		}
		if p.folder == "" {
			continue
		}
		in.folders[p.folder] = true
		in.trees = append(in.trees, path.Join(p.folder, "testdata"))
		if slices.Contains(p.Imports, "embed") {
			in.trees = append(in.trees, p.folder)
		}
		for _, file := range p.files {
			in.files[file] = true
		}
		for _, word := range p.words {
			in.words[word] = true
		}
	}
	return in
}

func runsPrograms(imported string) bool {
	imported, _, _ = strings.Cut(imported, " ")
	return slices.Contains(programRunners, imported)
}

// mayInclude reports whether the tests may depend on a file. Nothing shows which data files a program opens, so only Go
// files and documentation can be ruled out, and only if they are neither built into the tests nor named in their
// source.
func (in inputs) mayInclude(file string) bool {
	isAbove := func(tree string) bool { return tree == "." || strings.HasPrefix(file, tree+"/") }
	switch {
	case in.all || !slices.Contains([]string{".go", ".md", ".rst", ".adoc"}, path.Ext(file)):
		return true
	case in.folders[path.Dir(file)] || in.files[file] || slices.ContainsFunc(in.trees, isAbove):
		return true
	}
	return in.words[".."] || slices.ContainsFunc(pathWords(file), func(word string) bool { return in.words[word] })
}
