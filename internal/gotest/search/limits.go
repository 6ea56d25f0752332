package search

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/deadline"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
)

// timeoutGaps returns a gap if a run has passed after so much virtual time that go test would have ended it. Clusters,
// generated programs and delays until a deadline take time that go test does not.
func timeoutGaps(test run.Test, r run.Result) (a account.Account) {
	if r.Failure == nil && verdict.Duration(r.Result) > run.GoTestTimeout &&
		!test.Cluster && test.With == nil && !r.PlaysPrograms && !deadline.Taken(r.Result) {
		a.AddGap("whether "+test.Package.Path+"."+topOf(test.Name)+" times out",
			"a run has taken over 10 minutes of virtual time; give its waits a timeout")
	}
	return a
}

// refusalGaps returns a gap for each of the first things that the isolation refuses only after the baseline.
func (s *seen) refusalGaps(r run.Result) (a account.Account) {
	const maxRefused = 20
	outside, _ := run.SplitNotes(r.Notes)
	for _, note := range outside {
		if len(s.refused) < maxRefused && !slices.Contains(s.refused, note) {
			s.refused = append(s.refused, note)
			a.AddGap("what "+s.test.Name+" does without "+strconv.Quote(note), "see docs/testing/isolation.md")
		}
	}
	return a
}

// clockGaps returns what the searched tests use of time, and only plain go test checks.
func (r *roster) clockGaps() (a account.Account) {
	const remedy = "run go test, too"
	scanned := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(r.examined)) {
		b, folder := r.examined[name], r.tests[name].Package.Folder
		if b.OwnCluster || b.Programs {
			continue
		}
		if b.ReadsClock && b.Begins.IsZero() {
			a.AddGap("dates after the simulated "+time.Unix(0, shm.Epoch).UTC().Format(time.DateOnly), remedy)
		}
		if scanned[folder] {
			continue
		}
		scanned[folder] = true
		if hasCall(folder, ".go", "time.AfterFunc") { // A run does not report its pending timers.
			a.AddGap("any time.AfterFunc that is due after its test", remedy)
		}
		if hasCall(folder, "_test.go", "t.Deadline") {
			a.AddGap("code that needs t.Deadline", remedy)
		}
	}
	return a
}

// exampleGaps names the selected Examples with an output, and the fuzz targets, which go test runs like tests.
func (b *Build) exampleGaps() (a account.Account) {
	for _, p := range b.Packages {
		var names []string
		for _, file := range filesWith(p.Folder, "_test.go", "func Example", "func Fuzz") {
			for _, example := range doc.Examples(file) {
				if example.Output != "" || example.EmptyOutput {
					names = append(names, "Example"+example.Name)
				}
			}
			for _, d := range file.Decls {
				if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Fuzz") {
					names = append(names, f.Name.Name)
				}
			}
		}
		for _, name := range gotest.Select(b.env.Pattern, names) {
			if !gotest.Skips(b.env.Without, name) {
				a.AddGap(name, "only go test runs Examples and fuzz targets")
			}
		}
	}
	return a
}

// hasCall reports whether the files of a folder that have a suffix call a function.
func hasCall(folder, suffix, function string) bool {
	return slices.ContainsFunc(filesWith(folder, suffix, function), func(file *ast.File) bool {
		return slices.ContainsFunc(slices.Collect(ast.Preorder(file)), func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			return ok && types.ExprString(call.Fun) == function
		})
	})
}

// filesWith parses the files of a folder that have a suffix and one of some texts. It ignores what it cannot read.
func filesWith(folder, suffix string, texts ...string) (files []*ast.File) {
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), suffix) {
			continue
		}
		source, _ := os.ReadFile(filepath.Join(folder, entry.Name()))
		if !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(string(source), text) }) {
			continue
		}
		if file, err := gotool.ParseFile(token.NewFileSet(), entry.Name(), source, parser.ParseComments); err == nil {
			files = append(files, file)
		}
	}
	return files
}

// acceptedGaps returns a gap for each test with an accepted failure, because a run reports only its first failure.
func (r Result) acceptedGaps() (a account.Account) {
	for _, f := range r.Findings {
		if isNote(f) {
			a.AddGap("what else fails with "+f.Key, "a note hides it; decide that in a test of your own")
		} else if f.Accepted != "" {
			a.AddGap("what else fails at or after "+f.Key+" in "+f.Test, "an accepted failure hides it; fix that")
		}
	}
	return a
}
