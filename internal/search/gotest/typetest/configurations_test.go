package typetest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// The package testdata/varied gets a generated test for each type, and one for its functions. A further way to
// construct a type (a configuration) gets a further test, such as Store_2. The table has texts that each test's source
// must contain.
func TestConfigurationsAndFunctionsGetTests(t *testing.T) {
	found, err := Load(t.Context(), "testdata", nil, []string{"./varied"})
	require.NoError(t, err)
	tests := map[string]Test{}
	for _, test := range found[0].Tests() {
		tests[strings.TrimPrefix(test.Name, Prefix)] = test
	}
	for name, parts := range map[string][]string{
		"Store": {
			`Open(Options{Dir: t.TempDir(), Table: "users"})`, `case 0: return "users"`,
			"(*Store).WithPrefix, ops.Finally((*Store).Close), (*Store).Prefix, Rows,", "left out: Fatal",
			// ops.Beside makes the first method run concurrently with the other methods that it lists.
			`ops.Beside("Touch", "Touch"`,
		},
		"Store_2": {"Open(Options{Flush: 3 * time.Second})"},
		"Store_3": {`return root.WithPrefix("a")`},
		"View":    {"(*View).Scan, ops.First(time.Sleep), ops.AnyResult()"},
		"ring":    {"NewRing(1000)", "ops.Returns(Ring.Turn)"},
		"ring_2":  {"NewRing(2)"},
		"package": {"varied.Register, varied.Drivers, ops.AnyResult(), // left out: Forget (setup)"},
	} {
		require.NoError(t, tests[name].Problem, name)
		draft, err := found[0].draft(name) // the same test in the form that is written for a user to keep
		require.NoError(t, err)
		for _, part := range parts {
			require.Contains(t, strings.Join(strings.Fields(string(tests[name].Source)), " "), part)
			require.Contains(t, strings.Join(strings.Fields(string(draft.Source)), " "), part)
		}
	}
	require.NotContains(t, tests, "Store_4", "it would add no option")
	_, err = found[0].draft("Store_4")
	require.ErrorContains(t, err, "no configuration of Store")
	require.Contains(t, string(tests["Index"].Source), "new(stub1ForTestTypes_Index)")

	// global returns why a failure of the test of the package's functions may be no bug, or "".
	global := func(kind program.Kind, accesses ...Access) account.Reason {
		f := Failure{Kind: kind, Program: parse(t, "Register;Drivers"), Accesses: accesses}
		return found[0].Doubt(tests["package"], f)
	}
	require.Empty(t, global(program.Race, Access{protection: exclusive}, Access{}))
	// The reason Unlocked says that neither access is synchronized, and that nothing promises concurrent use.
	require.Equal(t, account.Unlocked, global(program.Race, Access{}, Access{}))
	require.Contains(t, global(program.Hang), "an earlier run")
}
