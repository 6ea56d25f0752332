package repolint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

const (
	module       = "github.com/windtunnel/windtunnel"
	maxLines     = 500 // lines of a file; each file should have one job
	maxFuncLines = 70  // lines of a function
	maxColumns   = 120 // columns of a line; a tab counts as 4
	minDocLines  = 5   // lines of a package comment; aim at 20
)

// TestMain runs the tests in the root of the module, to which all their paths are relative.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../.."); err != nil {
		panic(err)
	}
	m.Run()
}

// A source is one Go file of the module, outside testdata and nested modules.
type source struct {
	name      string // slash-separated, relative to the root
	text      string
	syntax    *ast.File
	fset      *token.FileSet
	test      bool
	generated bool
}

func (s source) folder() string { return path.Dir(s.name) }

// isStdOverlay reports whether the file is a part of a package of the standard library, to which package overlay adds
// it.
func (s source) isStdOverlay() bool {
	return strings.HasPrefix(s.name, "internal/search/overlay/_std/") || strings.Contains(s.name, "/sqlhook/_sql/")
}

func (s source) line(pos token.Pos) int { return s.fset.Position(pos).Line }

// sources parses the module once for all tests.
var sources = sync.OnceValues(func() ([]source, error) {
	var found []source
	fset := token.NewFileSet()
	for _, name := range files() {
		if !strings.HasSuffix(name, ".go") || strings.Contains("/"+name, "/testdata/") {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		syntax, err := parser.ParseFile(fset, name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		found = append(found, source{
			name: name, text: string(text), syntax: syntax, fset: fset,
			test: strings.HasSuffix(name, "_test.go"), generated: ast.IsGenerated(syntax),
		})
	}
	return found, nil
})

// files lists the module's files, slash-separated, without hidden files, build output and nested modules.
var files = sync.OnceValue(func() []string { return listFiles(false) })

// repositoryFiles also has the files of nested modules, such as the benchmarks and some examples.
var repositoryFiles = sync.OnceValue(func() []string { return listFiles(true) })

func listFiles(withNestedModules bool) []string {
	// The cache of go test does not see the Chdir of TestMain. Without this second Chdir, it would look for the files
	// that the tests read in the package's folder, and repeat a pass after they have changed.
	if err := os.Chdir("."); err != nil {
		panic(err)
	}
	var names []string
	// An error means that a folder was removed meanwhile. A test that needs its files fails later.
	_ = filepath.WalkDir(".", func(name string, entry fs.DirEntry, _ error) error {
		base := entry.Name()
		if entry.IsDir() {
			_, statErr := os.Stat(filepath.Join(name, "go.mod"))
			inner := name != "." && statErr == nil && !withNestedModules
			built := name == "bin" || name == "out"
			if inner || built || name != "." && strings.HasPrefix(base, ".") && base != ".ci" {
				return filepath.SkipDir
			}
			return nil
		}
		if base != ".git" { // in a worktree .git is a file that contains a path of this machine
			names = append(names, filepath.ToSlash(name))
		}
		return nil
	})
	return names
}

// moduleSources returns all Go files of the module.
func moduleSources(t *testing.T) []source {
	t.Helper()
	all, err := sources()
	require.NoError(t, err)
	require.NotEmpty(t, all)
	return all
}

func TestFilesFunctionsAndLinesAreShort(t *testing.T) {
	for _, s := range moduleSources(t) {
		if s.generated {
			continue
		}
		lines := strings.Split(strings.TrimSuffix(s.text, "\n"), "\n")
		if len(lines) > maxLines {
			t.Errorf("%s: %d lines: split it, one job a file (at most %d)", s.name, len(lines), maxLines)
		}
		for i, line := range lines {
			columns := utf8.RuneCountInString(strings.ReplaceAll(line, "\t", "    "))
			if columns > maxColumns {
				t.Errorf("%s:%d: %d columns: break it (at most %d)", s.name, i+1, columns, maxColumns)
			}
		}
		for _, decl := range s.syntax.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			if n := s.line(f.End()) - s.line(f.Pos()) + 1; n > maxFuncLines {
				t.Errorf("%s:%d: %s has %d lines: split it into smaller functions (at most %d)",
					s.name, s.line(f.Pos()), f.Name.Name, n, maxFuncLines)
			}
		}
	}
}

func TestNamesSayWhatIsInside(t *testing.T) {
	banned := []string{"util", "utils", "common", "helper", "helpers", "misc", "types"}
	for _, s := range moduleSources(t) {
		file := strings.TrimSuffix(strings.TrimSuffix(path.Base(s.name), ".go"), "_test")
		if slices.Contains(banned, file) || slices.Contains(banned, s.syntax.Name.Name) {
			t.Errorf("%s: a file or package named %v says nothing: name it after its idea", s.name, banned)
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok && slices.Contains(banned, strings.ToLower(spec.Name.Name)) {
				t.Errorf("%s:%d: a type named %s says nothing: name it after what it is",
					s.name, s.line(spec.Pos()), spec.Name.Name)
			}
			return true
		})
		if len(s.syntax.Decls) == 0 && s.syntax.Doc == nil {
			t.Errorf("%s: an empty file: remove it", s.name)
		}
	}
}

func TestEveryPackageHasAPackageComment(t *testing.T) {
	comments := map[string]string{} // the longest package comment, by folder
	for _, s := range moduleSources(t) {
		if s.test || s.isStdOverlay() {
			continue
		}
		if _, known := comments[s.folder()]; !known || len(s.syntax.Doc.Text()) > len(comments[s.folder()]) {
			comments[s.folder()] = s.syntax.Doc.Text()
		}
	}
	for folder, text := range comments {
		if n := strings.Count(text, "\n"); n < minDocLines {
			t.Errorf("%s: a package comment of %d lines: say in doc.go what it is for, its nouns, and "+
				"what it does not promise (at least %d lines)", folder, n, minDocLines)
		}
	}
}
