package typesearch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel"
	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/findings/settings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/gotest/typetest"
	"github.com/windtunnel/windtunnel/internal/process/confine"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Build implements search.Suite.
func (s *suite) Build(ctx context.Context, b *search.Build) error {
	packages, err := s.load(ctx, b, s.Packages)
	if err != nil {
		return err
	}
	for _, p := range packages {
		s.generate(p, b.Config())
	}
	if len(s.tests) > 0 {
		return s.compile(ctx, b)
	}
	problems := []error{errors.New("no selected type is meant for concurrent use and can be constructed")}
	for _, one := range s.untested {
		problems = append(problems, fmt.Errorf("%s: %s", one.Name(), one.Reason))
	}
	return errors.Join(problems...)
}

// generate adds the types of a package that the flags select.
func (s *suite) generate(p *typetest.Package, c search.Config) {
	if p.Problem != nil {
		s.untested = append(s.untested, search.Searchable{Package: p.Path, Reason: p.Problem.Error()})
		return
	}
	for _, test := range p.Tests() {
		switch name := test.Name; {
		case len(gotest.Select(c.Pattern, []string{name})) == 0 || gotest.Skips(c.Without, name):
		case test.Problem != nil:
			s.untested = append(s.untested,
				search.Searchable{Package: p.Path, Test: name, Reason: test.Problem.Error()})
		default:
			s.tests[testKey(p.Path, name)] = generated{test, p}
		}
	}
}

// Open implements search.Suite. It builds the test that the file has: after a fix, another one might be generated,
// which could pass for that reason alone.
func (s *suite) Open(ctx context.Context, b *search.Build, file explore.File) error {
	importPath, name, _ := search.TestOf(file.Scenario)
	packages, err := s.load(ctx, b, []string{importPath})
	if err != nil {
		return err
	}
	if len(packages) != 1 {
		return fmt.Errorf("%s is %d packages, must be one", importPath, len(packages))
	}
	test := generated{pkg: packages[0]}
	if test.pkg.Problem != nil {
		return fmt.Errorf("%s: %w", importPath, test.pkg.Problem)
	}
	name, _, _ = strings.Cut(name, "/")
	test.Test = test.pkg.Stored(name, []byte(settings.Read(file.Config).TypeTest))
	s.tests[testKey(importPath, name)], s.isStored = test, true
	if err := s.compile(ctx, b); err != nil {
		return err
	}
	if problem := b.Packages[0].Problem; problem != "" {
		return fmt.Errorf("%s: %s", importPath, problem)
	}
	return nil
}

// load checks that generated tests can run here, and reads the packages that match patterns.
func (s *suite) load(ctx context.Context, b *search.Build, patterns []string) ([]*typetest.Package, error) {
	c := b.Config()
	if c.Debug || c.Outside || c.With.IsSet() {
		return nil, errors.New("generated tests run without --debug, --outside and --with; " +
			"to use these, keep the test that `windtunnel ops` prints")
	}
	modules, err := b.PrepareOverlay(".")
	if err != nil {
		return nil, err
	}
	if v := b.Overlay.Toolchain.Version; strings.HasPrefix(v, "go1.25") { // It finds no package that an overlay adds.
		return nil, fmt.Errorf("--types needs Go 1.26 or later, not %s: set GOTOOLCHAIN=%s", v, gotool.Newest())
	}
	if s.launcher, err = confine.Build(ctx, b.Folder); err != nil {
		return nil, fmt.Errorf("--types must keep generated calls from files and programs: %w", err)
	}
	defer b.SayBuilding()()
	patterns = gotest.InWorkspace(search.WorkingFolder(), modules, patterns)
	packages, err := typetest.Load(ctx, ".", gotool.Build{Tags: c.Tags}.Flags(), patterns)
	for _, p := range packages {
		if p.Folder == "" { // The pattern is wrong.
			return nil, p.Problem
		}
		if !p.IsOwn {
			p.Problem = errors.New("it is in no main module; run --types in a clone of it")
		}
	}
	return packages, err
}

// compile builds the packages with their generated tests, without the race detector and with it.
func (s *suite) compile(ctx context.Context, b *search.Build) error {
	paths := map[string]bool{}
	for _, test := range s.tests {
		paths[test.pkg.Path] = true
	}
	onlyRace := b.Config().Race || gotool.Defaults(b.Overlay.Toolchain.Flags).Enabled("race")
	if onlyRace {
		s.gaps.AddGap("the results of calls", "leave out --race")
	}
	if err := s.addFiles(b, onlyRace); err != nil {
		return err
	}
	if err := b.Compile(slices.Sorted(maps.Keys(paths))); err != nil || onlyRace || len(b.Packages) == 0 {
		return err
	}
	if err := s.addFiles(b, true); err != nil {
		return err
	}
	twins, err := b.CompileWithRaceDetector()
	for i, twin := range twins {
		if twin.Problem == "" {
			s.raceBinaries[b.Packages[i].Binary] = twin.Binary
		} else if b.Packages[i].Problem == "" {
			s.gaps.AddGap("data races in "+twin.Path, gotest.LastLines(twin.Problem, 1))
		}
	}
	return errors.Join(err, ctx.Err())
}

// addFiles adds the tests and their library to the overlay. With the race detector, they compare no results: to confirm
// a wrong one would take many seconds there.
func (s *suite) addFiles(b *search.Build, race bool) error {
	files, err := libraryFiles(b.Overlay.Toolchain.Root)
	if err != nil {
		return err
	}
	for _, test := range s.tests {
		source := test.Source
		if race {
			source = test.WithAnyResult()
		}
		// The go command refuses two names that differ only in case, and takes an end such as _linux for a constraint.
		name := fmt.Sprintf("windtunnel_%08x_test.go", uint32(choice.HashString(0, test.Name)))
		files[filepath.Join(test.pkg.Folder, name)] = append([]byte(languageLine(test.pkg)), relocate(source)...)
	}
	b.Overlay, err = withFiles(b.Overlay, files, filepath.Join(b.Folder, fmt.Sprint("types-", race)))
	return err
}

// languageLine returns the line that lets a file of an old module call a generic function, or "".
func languageLine(p *typetest.Package) string {
	if version.Compare("go"+p.GoVersion, "go1.21") < 0 {
		return "//go:build go1.21\n\n"
	}
	return ""
}

// library has package sim/ops and its imports.
var library = []string{
	"sim/ops", "internal/abi/handshake", "internal/abi/program", "internal/abi/records", "internal/abi/shm",
	"internal/base/textfmt", "internal/findings/account",
}

// libraryFiles returns the library as packages of a toolchain's standard library. There every module can import it,
// whatever its go.mod, its workspace and its vendor folder have, and all share one compilation.
func libraryFiles(goRoot string) (map[string][]byte, error) {
	source := windtunnel.DriverSource() //nolint:staticcheck // deprecated for users; only the root package can embed it
	files := map[string][]byte{}
	for _, folder := range library {
		names, _ := fs.Glob(source, folder+"/*.go") // The pattern is valid.
		for _, name := range slices.DeleteFunc(names, gotest.IsTestFile) {
			text, err := fs.ReadFile(source, name)
			if err != nil {
				return nil, err
			}
			files[filepath.Join(goRoot, "src", filepath.FromSlash(program.Relocated+name))] = relocate(text)
		}
	}
	return files, nil
}

// relocate makes a file import the packages of libraryFiles.
func relocate(text []byte) []byte {
	for _, folder := range library {
		text = bytes.ReplaceAll(text,
			[]byte(`"github.com/windtunnel/windtunnel/`+folder+`"`), []byte(`"`+program.Relocated+folder+`"`))
	}
	return text
}

// withFiles adds files to an overlay as if GOFLAGS had named them, so that every build and go list sees them.
func withFiles(o overlay.Overlay, files map[string][]byte, scratch string) (overlay.Overlay, error) {
	plain, errPlain := o.Toolchain.Replaced()
	seeded, errSeeded := gotool.ReadOverlay(o.File, ".")
	if err := errors.Join(errPlain, errSeeded, os.MkdirAll(filepath.Join(scratch, "seeded"), 0o700)); err != nil {
		return o, err
	}
	for path, text := range files {
		copied := filepath.Join(scratch, fmt.Sprintf("%016x.go", choice.HashString(0, path)))
		if err := os.WriteFile(copied, text, 0o600); err != nil {
			return o, err
		}
		plain[path], seeded[path] = copied, copied
	}
	list, errPlain := gotool.WriteOverlay(plain, scratch)
	o.Toolchain.Flags = string(gotool.Defaults(o.Toolchain.Flags).With("overlay", list))
	o.File, errSeeded = gotool.WriteOverlay(seeded, filepath.Join(scratch, "seeded"))
	return o, errors.Join(errPlain, errSeeded)
}
