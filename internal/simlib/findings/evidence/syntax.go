package evidence

import (
	"bytes"
	"cmp"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// testSyntax has the parsed test files of one folder, or its other Go files.
type testSyntax struct {
	positions  *token.FileSet
	sources    map[string][]byte // by the path within the module
	imports    []string
	statements []statement // in the order of the source
}

// statement is the path from a top-level declaration down to a statement, or to the declaration of a value.
type statement []ast.Node

func (s statement) node() ast.Node { return s[len(s)-1] }

func parseTests(module, folder string) testSyntax { return parseFiles(module, folder, true, 0) }

// helperFiles has the Go files other than tests of one folder. Only their imports are parsed at once: a large module
// takes a second to parse, and few of its packages have a helper.
type helperFiles struct {
	testSyntax                   // without statements
	parse      func() testSyntax // with them
}

// mentions reports whether the files may declare a function with this name.
func (h helperFiles) mentions(name string) bool {
	for _, source := range h.sources { //simvet:allow order: any file will do
		if bytes.Contains(source, []byte(name+"(")) || bytes.Contains(source, []byte(name+"[")) {
			return true
		}
	}
	return false
}

// findHelpers returns the files in the tests' folder, and in each package of the module that the tests or these files
// import, directly or not.
func findHelpers(module, folder string, tests testSyntax) (all []helperFiles) {
	definition, _ := os.ReadFile(filepath.Join(module, "go.mod")) // If go.mod is missing, no import is followed.
	prefix := ""
	if name := moduleLine.FindSubmatch(definition); name != nil {
		prefix = string(name[1]) + "/"
	}
	folders := []string{folder}
	follow := func(s testSyntax) {
		for _, imported := range s.imports {
			below, ok := strings.CutPrefix(imported+"/", prefix)
			if ok && prefix != "" && !slices.Contains(folders, path.Clean(below)) {
				folders = append(folders, path.Clean(below))
			}
		}
	}
	follow(tests)
	for i := 0; i < len(folders); i++ {
		folder := folders[i]
		parse := sync.OnceValue(func() testSyntax { return parseFiles(module, folder, false, 0) })
		all = append(all, helperFiles{parseFiles(module, folder, false, parser.ImportsOnly), parse})
		follow(all[i].testSyntax)
	}
	return all
}

// moduleLine replaces package modfile, because users' tests link this package and would have to require x/mod.
var moduleLine = regexp.MustCompile(`(?m)^module\s+"?([^\s"]+)`)

// parseFiles parses the test files of a folder, or its other Go files. It skips files that cannot be read or parsed.
func parseFiles(module, folder string, tests bool, mode parser.Mode) testSyntax {
	t := testSyntax{positions: token.NewFileSet(), sources: map[string][]byte{}}
	entries, _ := os.ReadDir(filepath.Join(module, filepath.FromSlash(folder)))
	for _, entry := range entries {
		name := path.Join(folder, entry.Name())
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") != tests {
			continue
		}
		source, err := os.ReadFile(filepath.Join(module, filepath.FromSlash(name)))
		if err != nil {
			continue
		}
		file, err := parser.ParseFile(t.positions, name, source, mode|parser.SkipObjectResolution)
		if err != nil {
			continue
		}
		t.sources[name] = source
		for _, imported := range file.Imports {
			t.imports = append(t.imports, strings.Trim(imported.Path.Value, "\"`"))
		}
		ast.PreorderStack(file, nil, func(n ast.Node, outer []ast.Node) bool {
			switch n.(type) {
			case *ast.BlockStmt:
			case ast.Stmt, *ast.ValueSpec:
				t.statements = append(t.statements, append(slices.Clone(outer[1:]), n))
			}
			return true
		})
	}
	return t
}

// statementAt returns the first statement that begins in a line, or else the innermost statement around the line, or
// nil.
func (t testSyntax) statementAt(l settings.Line) (found statement) {
	for _, s := range t.statements {
		first, last := t.span(s.node())
		switch {
		case first.Filename != l.File:
		case first.Line == l.Number:
			return s
		case first.Line < l.Number && l.Number <= last.Line:
			found = s
		}
	}
	return found
}

func (t testSyntax) span(n ast.Node) (first, last token.Position) {
	return t.positions.PositionFor(n.Pos(), false), t.positions.PositionFor(n.End(), false)
}

// tokens returns the tokens of some code, without comments and the separators that depend on its line breaks.
func (t testSyntax) tokens(n ast.Node) (words []string) {
	first, last := t.span(n)
	source := t.sources[first.Filename][first.Offset:last.Offset]
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	for {
		_, kind, text := s.Scan()
		if kind == token.EOF {
			return words
		}
		if kind != token.SEMICOLON && kind != token.COMMA {
			words = append(words, cmp.Or(text, kind.String()))
		}
	}
}
