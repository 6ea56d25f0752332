package evidence

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// readFolder returns the lines of the Go files in a folder of a module.
func readFolder(module, folder string) (lines []settings.Line) {
	entries, _ := os.ReadDir(filepath.Join(module, filepath.FromSlash(folder))) // A missing folder has no lines.
	for _, entry := range entries {
		lines = append(lines, readLines(module, path.Join(folder, entry.Name()))...)
	}
	return lines
}

// readLines returns the lines of a Go file of a module, or none if there is no such file.
func readLines(module, file string) []settings.Line {
	if module == "" || !filepath.IsLocal(filepath.FromSlash(file)) || path.Ext(file) != ".go" {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(module, filepath.FromSlash(file)))
	if err != nil {
		return nil
	}
	parsed.Lock()
	defer parsed.Unlock()
	if parsed.files[file].text != string(text) {
		parsed.files[file] = parsedFile{string(text), linesOf(file, string(text))}
	}
	return slices.Clone(parsed.files[file].lines)
}

// parsed keeps the latest version of each file that readLines has read, by its path in its module. Without it, each
// failure of a package would have the package parsed several times.
var parsed = struct {
	sync.Mutex
	files map[string]parsedFile
}{files: map[string]parsedFile{}}

type parsedFile struct {
	text  string
	lines []settings.Line
}

// linesOf splits a file into lines, and gives each its function. It normalizes white space, which gofmt changes.
func linesOf(file, text string) (lines []settings.Line) {
	for line := range strings.Lines(text) {
		line = strings.Join(strings.Fields(line), " ")
		lines = append(lines, settings.Line{File: file, Number: len(lines) + 1, Text: line})
	}
	positions := token.NewFileSet()
	syntax, err := parser.ParseFile(positions, file, text, parser.SkipObjectResolution)
	if err != nil {
		return lines
	}
	for _, declaration := range syntax.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok {
			continue
		}
		name := function.Name.Name
		if function.Recv != nil && len(function.Recv.List) == 1 {
			receiver, _, _ := strings.Cut(types.ExprString(function.Recv.List[0].Type), "[")
			name = strings.TrimPrefix(receiver, "*") + "." + name
		}
		first, last := positions.PositionFor(function.Pos(), false), positions.PositionFor(function.End(), false)
		for i := first.Line - 1; i < last.Line; i++ {
			lines[i].Function = name
		}
	}
	return lines
}
