package typetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

// listed is what go list says about a package.
type listed struct {
	ImportPath, Dir, Export                      string
	GoFiles, CgoFiles, TestGoFiles, XTestGoFiles []string
	Imports, TestImports, XTestImports           []string
	Error                                        *struct{ Pos, Err string }
	Module                                       struct {
		Main      bool
		GoVersion string
	}
}

// Package is the source of a package and of its tests, with their types.
type Package struct {
	Path, Folder string
	GoVersion    string // the Go version of the package's module, as in "1.21"
	IsOwn        bool   // the package is in a main module
	Problem      error  // why the package cannot be analyzed

	positions         *token.FileSet
	texts             map[string][]byte // by file name
	ownFiles, outside []*ast.File       // the package with its own test files, and its external _test package
	types             *types.Package
	info              *types.Info // type information for the files in ownFiles and outside
	importer          *importer
	functions         []*ast.FuncDecl // the functions with a body, in the order of the source
	declarations      map[types.Object]*ast.FuncDecl
	effects           map[*ast.FuncDecl]effects // the cache of directEffects
	locksets          map[*types.Func]*lockset  // the cache of locksetOf: which locks protect each method's accesses
	// features is the set of names that may select a behavior of a value if its constructor mentions them: mainly
	// the functions and exported fields of the package. It is nil until isFeature fills it.
	features map[string]bool
}

// Load reads the packages that match patterns in a folder. flags are for go list. It compiles only their imports, and
// tolerates errors in test files: a shell redirection may already have created an empty file for the generated test.
func Load(ctx context.Context, folder string, flags, patterns []string) ([]*Package, error) {
	list := func(options string, patterns []string) ([]listed, error) {
		args := slices.Concat([]string{"list", "-e"}, strings.Fields(options), flags, []string{"--"}, patterns)
		return gotool.List[listed](gotool.Command(ctx, folder, args...))
	}
	found, err := list("-json=ImportPath,Dir,GoFiles,CgoFiles,TestGoFiles,XTestGoFiles,Imports,TestImports,"+
		"XTestImports,Error,Module", patterns)
	if err != nil {
		return nil, err
	}
	imports := []string{"testing"}
	for i := range found {
		l := &found[i]
		if !l.Module.Main { // Ignore the tests of a dependency: the user's tests cannot import their helpers.
			l.TestGoFiles, l.XTestGoFiles, l.TestImports, l.XTestImports = nil, nil, nil, nil
		}
		imports = slices.Concat(imports, l.Imports, l.TestImports, l.XTestImports)
	}
	slices.Sort(imports)
	exports := map[string]string{}
	compile := func(paths ...string) error {
		compiled, err := list("-export -deps -json=ImportPath,Export", paths)
		for _, l := range compiled {
			exports[l.ImportPath] = l.Export
		}
		return err
	}
	err = compile(slices.Compact(imports)...)
	exportOf := func(path string) string {
		if _, ok := exports[path]; !ok { // Only generated code imports this package, so compile it now.
			_ = compile(path) // The importer reports the missing file.
		}
		return exports[path]
	}
	var all []*Package
	for _, l := range found {
		all = append(all, newPackage(l, exportOf))
	}
	return all, err
}

func newPackage(l listed, exportOf func(string) string) *Package {
	p := &Package{
		Path: l.ImportPath, Folder: l.Dir, GoVersion: l.Module.GoVersion, IsOwn: l.Module.Main,
		positions: token.NewFileSet(), texts: map[string][]byte{}, info: newInfo(),
		declarations: map[types.Object]*ast.FuncDecl{}, effects: map[*ast.FuncDecl]effects{},
	}
	if l.Error != nil && !strings.Contains(l.Error.Pos+l.Error.Err, "_test.go:") {
		p.Problem = errors.New(strings.TrimSpace(l.Error.Err))
		return p
	}
	p.importer = &importer{p.positions, exportOf, map[string]*types.Package{"unsafe": types.Unsafe}}
	p.ownFiles, p.outside = p.parse(slices.Concat(l.GoFiles, l.CgoFiles, l.TestGoFiles)), p.parse(l.XTestGoFiles)
	var err error
	p.types, err = p.check(p.Path, p.ownFiles, p.info, func(at token.Pos) bool {
		return p.IsOwn && len(l.CgoFiles) == 0 && !p.isInTest(at)
	})
	p.Problem, p.importer.known[p.Path] = cmp.Or(p.Problem, err), p.types
	_, _ = p.check(p.Path+"_test", p.outside, p.info, p.isInTest) // The compiler reports the errors of tests.
	for _, file := range slices.Concat(p.ownFiles, p.outside) {
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok && f.Body != nil && p.info.Defs[f.Name] != nil {
				p.functions, p.declarations[p.info.Defs[f.Name]] = append(p.functions, f), f
			}
		}
	}
	return p
}

func newInfo() *types.Info {
	return &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Selections: map[*ast.SelectorExpr]*types.Selection{},
		Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{},
	}
}

func (p *Package) parse(names []string) (files []*ast.File) {
	for _, name := range names {
		path := filepath.Join(p.Folder, name)
		text, unread := os.ReadFile(path)
		file, err := parser.ParseFile(p.positions, path, text, parser.ParseComments|parser.SkipObjectResolution)
		if err == nil {
			files, p.texts[path] = append(files, file), text
		} else if !strings.HasSuffix(name, "_test.go") {
			p.Problem = cmp.Or(p.Problem, unread, err)
		}
	}
	return files
}

// check type-checks files, and returns the first error at a position for which counts is true.
func (p *Package) check(
	path string, files []*ast.File, info *types.Info, counts func(token.Pos) bool,
) (pkg *types.Package, first error) {
	config := types.Config{Importer: p.importer, FakeImportC: true, Error: func(err error) {
		if e, ok := errors.AsType[types.Error](err); ok && first == nil && counts(e.Pos) {
			first = err
		}
	}}
	pkg, _ = config.Check(path, p.positions, files, info) // config.Error has received all errors.
	return pkg, first
}

// Check type-checks the source of a further test file. The result has only that file as its syntax.
func (p *Package) Check(source []byte) (*packages.Package, error) {
	file, err := parser.ParseFile(p.positions, "", source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	path, others := p.Path, p.ownFiles
	if file.Name.Name != p.types.Name() {
		path, others = path+"_test", p.outside
	}
	var files []*ast.File
	for _, other := range others {
		files = append(files, withoutBodies(other))
	}
	checked := &packages.Package{
		Fset: p.positions, Syntax: []*ast.File{file}, TypesInfo: newInfo(), Imports: map[string]*packages.Package{},
	}
	checked.Types, err = p.check(path, append(files, file), checked.TypesInfo,
		func(at token.Pos) bool { return contains(file, at) })
	for _, imported := range checked.Types.Imports() {
		checked.Imports[imported.Path()] = &packages.Package{Types: imported}
	}
	return checked, err
}

// withoutBodies returns a copy of a file that is quick to type-check.
func withoutBodies(file *ast.File) *ast.File {
	copied := *file
	copied.Decls = slices.Clone(file.Decls)
	for i, declaration := range copied.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok {
			copied.Decls[i] = &ast.FuncDecl{Recv: f.Recv, Name: f.Name, Type: f.Type}
		}
	}
	return &copied
}

// is reports whether n has the type T.
func is[T ast.Node](n ast.Node) bool {
	_, ok := n.(T)
	return ok
}

func contains(n ast.Node, at token.Pos) bool { return n.Pos() <= at && at < n.End() }

func (p *Package) isInTest(at token.Pos) bool {
	return strings.HasSuffix(p.positions.PositionFor(at, false).Filename, "_test.go")
}

// isInPackage reports whether a position is in the package itself, and not in its external tests.
func (p *Package) isInPackage(at token.Pos) bool {
	return slices.ContainsFunc(p.ownFiles, func(f *ast.File) bool { return contains(f, at) })
}

func (p *Package) text(from, to token.Pos) string {
	file := p.positions.File(from)
	return string(p.texts[file.Name()][file.Offset(from):file.Offset(to)])
}

// typeOf returns the type of an expression. It is invalid, and not nil, where the source has an error.
func (p *Package) typeOf(e ast.Expr) types.Type {
	return cmp.Or[types.Type](p.info.TypeOf(e), types.Typ[types.Invalid])
}

// opsInterface declares what generated tests use of package sim/ops, which the module need not require.
const opsInterface = `package ops
type Operation struct{}
type Setting func()
func Check(t, construct any, operations ...any)
func Once(any) Operation
func First(any) Operation
func Last(any) Operation
func Finally(any) Operation
func End(any) Operation
func Returns(any) Operation
func Named(string, any) Operation
func Arg[T any](func(int) T) Setting { return nil }
func Beside(string, ...string) Setting
func AnyResult() Setting
func MayLeak() Setting
func Patience(any) Setting
`

// importer reads the types of compiled packages.
type importer struct {
	positions *token.FileSet
	exportOf  func(path string) string // returns the file with the types
	known     map[string]*types.Package
}

// Import implements types.Importer.
func (i *importer) Import(path string) (*types.Package, error) {
	if known := i.known[path]; known != nil && known.Complete() {
		return known, nil
	}
	if path == opsPath {
		file, _ := parser.ParseFile(i.positions, "ops.go", opsInterface, 0) // The source is valid.
		return new(types.Config).Check(path, i.positions, []*ast.File{file}, nil)
	}
	file, err := os.Open(i.exportOf(path))
	if err != nil {
		return nil, fmt.Errorf("%s does not build", path)
	}
	defer file.Close()
	reader, err := gcexportdata.NewReader(file) //nolint:staticcheck // Its warning applies only to Go 1.29 and later.
	if err != nil {
		return nil, err
	}
	return gcexportdata.Read(reader, i.positions, i.known, path)
}
