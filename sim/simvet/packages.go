package simvet

import (
	"errors"
	"fmt"
	"go/ast"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/simlib/vet"
)

// Config says what [Packages] checks.
type Config struct {
	Dir      string   // where patterns are resolved; "" means the working directory
	Patterns []string // as for go build; empty means "./..."
	Tags     string   // comma-separated build tags
	Tests    bool     // check test files too
	// TestTasks checks what runs inside a World in test files, too: functions that take a core.Env.
	TestTasks bool
	// Held selects the files to check. Nil selects all files except the files of packages marked with
	// //simvet:outside. Generated files are never checked.
	Held func(packagePath string, file *ast.File) bool
}

// Packages loads the packages of a module and checks them. Findings are sorted by position; files under Dir are
// named relative to it. The error lists packages that do not load or compile; the findings then come from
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
		BuildFlags: gotool.Build{Tags: config.Tags}.Flags(),
	}
	loaded, err := loadPackages(load, patterns)
	if err != nil {
		return nil, fmt.Errorf("simvet: load %s: %w", strings.Join(patterns, " "), err)
	}
	var compiled []vet.Package
	var broken []error
	for _, p := range loaded {
		if len(p.Errors) > 0 { // the first error usually causes the others
			broken = append(broken, fmt.Errorf("simvet: load %s: %w", p.PkgPath, p.Errors[0]))
			continue
		}
		compiled = append(compiled, vet.Package{Fset: p.Fset, Files: p.Syntax, Types: p.Types, Info: p.TypesInfo})
	}
	selection := vet.Selection{Tests: config.Tests, TestTasks: config.TestTasks, Files: config.Held}
	return vet.CheckAll(compiled, selection, config.Dir), errors.Join(broken...)
}

// loadPackages is like packages.Load, but returns an error if there is no package. If go.mod needs "go mod tidy", it
// loads the packages with a temporary copy of go.mod, which the go command may update.
func loadPackages(config *packages.Config, patterns []string) ([]*packages.Package, error) {
	loaded, err := packages.Load(config, patterns...)
	if err == nil && len(loaded) == 0 {
		return nil, errors.New("there is no package")
	}
	root := gotool.ModuleOf(config.Dir)
	if err == nil || root == "" || !strings.Contains(err.Error(), "updates to go.mod needed") {
		return loaded, err
	}
	folder, failed := os.MkdirTemp("", "simvet")
	if failed != nil {
		return nil, errors.Join(err, failed)
	}
	defer scratch.Remove(folder)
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
