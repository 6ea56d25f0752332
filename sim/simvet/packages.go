package simvet

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// A Finding is one violation that would make a run irreproducible.
type Finding struct {
	Position token.Position
	Message  string // "what: use what instead: why"

	violation violation
}

func (f Finding) String() string { return fmt.Sprintf("%s: %s", f.Position, f.Message) }

// Config says what [Packages] checks.
type Config struct {
	Dir      string   // where patterns are resolved; "" means the working directory
	Patterns []string // as for go build; empty means "./..."
	Tags     string   // comma-separated build tags
	Tests    bool     // check test files too
	// TestTasks checks what runs inside a World in test files, too: functions that take a core.Env.
	TestTasks bool
	// Held selects the files to check. Nil selects all files except those of packages marked with
	// //simvet:outside. Generated files are never checked.
	Held func(packagePath string, file *ast.File) bool
}

// Packages loads the packages of a module and checks them. Findings are sorted by position; files under Dir are
// named relative to it. The error lists packages that do not load or compile; the findings are then those of
// the other packages.
func Packages(config Config) ([]Finding, error) {
	patterns := config.Patterns
	if len(patterns) == 0 {
		patterns = []string{"./..."}
	}
	load := &packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedCompiledGoFiles | packages.NeedImports |
			packages.NeedTypes | packages.NeedTypesSizes | packages.NeedTypesInfo | packages.NeedSyntax |
			packages.NeedExportFile,
		Dir: config.Dir, Tests: config.Tests || config.TestTasks,
	}
	if config.Tags != "" {
		load.BuildFlags = []string{"-tags=" + config.Tags}
	}
	loaded, err := loadPackages(load, patterns)
	if err != nil {
		return nil, fmt.Errorf("simvet: load %s: %w", strings.Join(patterns, " "), err)
	}
	var findings []Finding
	var broken []error
	for _, p := range loaded {
		if len(p.Errors) > 0 { // the first error usually causes the others
			broken = append(broken, fmt.Errorf("simvet: load %s: %w", p.PkgPath, p.Errors[0]))
			continue
		}
		findings = append(findings, judge(p, config)...)
	}
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(strings.Compare(a.Position.Filename, b.Position.Filename),
			cmp.Compare(a.Position.Offset, b.Position.Offset), strings.Compare(a.Message, b.Message))
	})
	// A package is loaded a second time for its tests, so findings may be duplicated.
	return slices.Compact(findings), errors.Join(broken...)
}

// loadPackages is packages.Load, but never returns nothing without an error. A go.mod that needs "go mod tidy" is
// completed in a copy.
func loadPackages(config *packages.Config, patterns []string) ([]*packages.Package, error) {
	loaded, err := packages.Load(config, patterns...)
	if err != nil || len(loaded) > 0 {
		return loaded, err
	}
	names := *config
	names.Mode = packages.NeedName // with export data, Load hides why the go command lists nothing
	if _, err = packages.Load(&names, patterns...); err == nil {
		return nil, errors.New("there is no package")
	}
	root, here := moduleRoot(config.Dir)
	if !here || !strings.Contains(err.Error(), "updates to go.mod needed") {
		return nil, err
	}
	folder, failed := os.MkdirTemp("", "simvet")
	if failed != nil {
		return nil, errors.Join(err, failed)
	}
	defer os.RemoveAll(folder)
	for _, name := range []string{"go.mod", "go.sum"} {
		text, _ := os.ReadFile(filepath.Join(root, name)) // there may be no go.sum
		if failed := os.WriteFile(filepath.Join(folder, name), text, 0o600); failed != nil {
			return nil, errors.Join(err, failed)
		}
	}
	config.BuildFlags = append(config.BuildFlags, "-mod=mod", "-modfile="+filepath.Join(folder, "go.mod"))
	if loaded, failed = packages.Load(config, patterns...); failed != nil || len(loaded) == 0 {
		return nil, err
	}
	return loaded, nil
}

// moduleRoot returns the nearest folder, at or above dir, that has a go.mod.
func moduleRoot(dir string) (string, bool) {
	folder, err := filepath.Abs(dir)
	for ; err == nil; folder = filepath.Dir(folder) {
		if _, missing := os.Stat(filepath.Join(folder, "go.mod")); missing == nil {
			return folder, true
		}
		if folder == filepath.Dir(folder) {
			break
		}
	}
	return "", false
}

func judge(p *packages.Package, config Config) []Finding {
	files, reports := checkedFiles(p.Syntax)
	if config.Held != nil {
		files, reports = slices.Clone(p.Syntax), nil
	}
	files = slices.DeleteFunc(files, func(f *ast.File) bool {
		return ast.IsGenerated(f) || !config.Tests && isTest(p.Fset, f) ||
			config.Held != nil && !config.Held(p.PkgPath, f)
	})
	if len(files) > 0 {
		v := &checker{fset: p.Fset, pkg: p.Types, info: p.TypesInfo}
		reports = append(reports, v.vet(p.Syntax, files)...)
	}
	if config.TestTasks {
		reports = append(reports, testTasks(p)...)
	}
	var findings []Finding
	for _, r := range reports {
		position := p.Fset.Position(r.pos)
		position.Filename = relative(config.Dir, position.Filename)
		findings = append(findings, r.finding(position))
	}
	return findings
}

func isTest(fset *token.FileSet, f *ast.File) bool {
	return strings.HasSuffix(fset.File(f.FileStart).Name(), "_test.go")
}

// testTasks checks the tasks in the test files of a package. What they print belongs to the test.
func testTasks(p *packages.Package) (reports []report) {
	files, _ := checkedFiles(p.Syntax)
	files = slices.DeleteFunc(files, func(f *ast.File) bool { return ast.IsGenerated(f) || !isTest(p.Fset, f) })
	var tasks []*ast.BlockStmt
	for _, f := range files {
		tasks = append(tasks, quickFile{f, importNames(f)}.tasks()...)
	}
	if len(tasks) == 0 {
		return nil
	}
	v := &checker{fset: p.Fset, pkg: p.Types, info: p.TypesInfo, uses: true}
	for _, r := range v.vet(p.Syntax, files) {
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
	if root, err = filepath.EvalSymlinks(root); err != nil { // the go command resolves symbolic links
		return file
	}
	if name, err := filepath.Rel(root, file); err == nil && filepath.IsLocal(name) {
		return name
	}
	return file
}
