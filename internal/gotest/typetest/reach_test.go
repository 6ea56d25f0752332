package typetest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// testsWith returns the tests of a package by their names, and checks that their sources have some parts.
func testsWith(t *testing.T, pattern string, want map[string][]string) map[string]Test {
	found, err := Load(t.Context(), "testdata", nil, []string{pattern})
	require.NoError(t, err)
	tests := map[string]Test{}
	for _, test := range found[0].Tests() {
		tests[strings.TrimPrefix(test.Name, Prefix)] = test
	}
	for name, parts := range want {
		require.NoError(t, tests[name].Problem, name)
		for _, part := range parts {
			assert.Contains(t, strings.Join(strings.Fields(string(tests[name].Source)), " "), part)
		}
	}
	return tests
}

func parse(t *testing.T, text string) program.Program {
	p, err := program.Parse(text)
	require.NoError(t, err)
	return p
}

func TestUsefulConstructionsAndRolesAreChosen(t *testing.T) {
	tests := testsWith(t, "./choice", map[string][]string{
		"reporter": {
			"value.Emit(started{})", "return io.Discard", "io.Closer.Close", " Gauge.Add,",
			"result := value.Next()", "Reporter.Done,", `}), ops.Beside("Total", "Add"`,
		},
		"reporter_2": {"time.Second"},
		"reporter_3": {"open(Options{}, 0)"},
		"Screen":     {"ScreenOn(io.Discard)", " (*choice.Screen).Start,", "go value.Render()", "SetWidth (setup)"},
		"package":    {"choice.New,"},
	})
	require.Empty(t, tests["package"].Doubt(program.Race, parse(t, "New;New"), []Access{{}, {}}))
	unlocked := Access{entry: "choice.(*Screen).Width"}
	doubt := tests["Screen"].Doubt(program.Race, parse(t, "Width,Start;Width"), []Access{unlocked, unlocked})
	require.Contains(t, doubt, "none of these methods takes a lock")
}

func TestValuesAndArgumentsReachMoreCode(t *testing.T) {
	tests := testsWith(t, "./reach", map[string][]string{
		"Log_2": {`return root.With("a", "a").With("a", "a").With("a", "a")`, "value.With(arg1, arg2)"},
		"Table": {
			"reach.NewTable(reach.NewAlways())", "reach.Entry.Drop", "ops.First(time.Sleep)", `last = errors.New(`,
			"result := value.All() for _, element := range result", "(*reach.Table).Raw",
			`}), ops.Beside("Hit", "Hit"), ops.Beside("Len", "Put", "Drop"),`,
		},
		"Counter": {"httptest.NewRecorder()", "left out: SetLimit (setup)"},
		"Meter":   {"NewMeter(func(done chan bool) int { return 1 })", "ops.AnyResult()"},
		"Bus":     {"result, result2 := value.Subscribe() go func() { for range result", "NewAlways()", "Pipe (setup)"},
		"Session": {
			"go io.Copy(io.Discard, peer)", `windows["small"]) }, ops.First((*Session).Start), (*Session).Send`,
			"go value.KeepAlive()",
		},
	})
	require.Equal(t, []int{2, 16}, []int{tests["Log"].Weight, tests["Table"].Weight})
	require.Contains(t, tests["Table"].Doubt(program.Hang, parse(t, "Merge"), nil), "an argument of its own method")
	bus := tests["Bus"]
	require.Empty(t, bus.Doubt(program.Race, parse(t, "Send;Send"), nil), "both calls lock")
	require.Contains(t, bus.Doubt(program.Race, parse(t, "Send;Len"), nil), "few locks")
	require.Empty(t, bus.Doubt(program.Hang, parse(t, "Subscribe,Send"), nil))
	require.Contains(t, bus.Doubt(program.Leak, parse(t, "Subscribe,Close"), nil), "returned channels")
	require.True(t, bus.MayWait(parse(t, "Send;Close")))
	closed, _ := bus.ClosingFirst(parse(t, "Send;after:Len,Close"))
	require.Equal(t, "before:Close;Send;after:Len", closed.String())
}
