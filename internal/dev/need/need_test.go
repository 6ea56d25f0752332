package need

import (
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// observed is a test that records how it ends.
type observed struct {
	testing.TB
	outcome string
}

func (o *observed) Skipf(string, ...any)  { o.end("skips") }
func (o *observed) Fatalf(string, ...any) { o.end("fails") }

func (o *observed) end(outcome string) {
	o.outcome = outcome
	runtime.Goexit()
}

// outcomeOf returns what a test does if it calls mark, a function such as Long: "runs", "skips" or "fails".
func outcomeOf(t *testing.T, mark func(testing.TB)) string {
	o := &observed{t, "runs"}
	var test sync.WaitGroup
	test.Go(func() { mark(o) })
	test.Wait()
	return o.outcome
}

func TestLevelAndMachineDecideWhetherATestRuns(t *testing.T) {
	Linux(t) // The servers need it.
	t.Setenv(deferredVariable, "")
	t.Setenv("PATH", t.TempDir())
	missing := func(t testing.TB) { Program(t, "need.go") }
	present := func(t testing.TB) { Program(t, "absent", filepath.Join(packageFolder, "*.go")) }
	for i, c := range []struct {
		mark             func(testing.TB)
		effort, ci, want string
	}{
		{Long, "", "", "skips"}, {Long, "long", "", "runs"},
		{Compiler, "long", "", "skips"}, {Compiler, "system", "", "runs"}, {Compiler, "full", "", "runs"},
		{Nightly, "long", "true", "skips"}, {Nightly, "system", "", "runs"},
		{Full, "system", "true", "skips"}, {Full, "full", "", "runs"},
		{Redis, "long", "true", "skips"}, {Redis, "system", "", "skips"}, {Redis, "system", "true", "fails"},
		{missing, "quick", "true", "skips"}, {missing, "long", "true", "fails"}, {present, "long", "true", "runs"},
	} {
		t.Setenv(effortVariable, c.effort)
		t.Setenv("CI", c.ci)
		require.Equal(t, c.want, outcomeOf(t, c.mark), "case %d", i)
	}
	t.Setenv(effortVariable, "1")
	require.Panics(t, func() { Long(t) }, "an unknown level must not skip the test")
}

// A deferred test is one that has skipped itself, and is listed in a file so that CI runs it later.
func TestSystemTestsAndTestsThatLackAProgramAreDeferred(t *testing.T) {
	Linux(t) // The servers need it.
	path := filepath.Join(t.TempDir(), "deferred")
	t.Setenv(deferredVariable, path)
	t.Setenv(effortVariable, "long")
	folder, err := os.Getwd()
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	missing := func(t testing.TB) { Program(t, "no such program") }
	for _, mark := range []func(testing.TB){Long, Postgres, Full, RealTime, Nightly, missing} {
		outcomeOf(t, mark)
	}
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	line := folder + "\t" + t.Name() + "\n"
	require.Equal(t, line+line+line, string(text))

	t.Setenv(deferredVariable, t.TempDir())
	require.Equal(t, "fails", outcomeOf(t, Compiler), "a test that is not on the list would never run")
}
