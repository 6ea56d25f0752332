package typetest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

func TestValuesAndArgumentsReachMoreCode(t *testing.T) {
	found, err := Load(t.Context(), "testdata", nil, []string{"./reach"})
	require.NoError(t, err)
	tests := map[string]Test{}
	for _, test := range found[0].Tests() {
		tests[strings.TrimPrefix(test.Name, Prefix)] = test
	}
	for name, parts := range map[string][]string{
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
	} {
		require.NoError(t, tests[name].Problem, name)
		for _, part := range parts {
			require.Contains(t, strings.Join(strings.Fields(string(tests[name].Source)), " "), part)
		}
	}
	require.Equal(t, []int{2, 16}, []int{tests["Log"].Weight, tests["Table"].Weight})
	parse := func(text string) program.Program {
		p, err := program.Parse(text)
		require.NoError(t, err)
		return p
	}
	require.Contains(t, tests["Table"].Doubt(program.Hang, parse("Merge"), nil), "an argument of its own method")
	bus := tests["Bus"]
	require.Empty(t, bus.Doubt(program.Race, parse("Send;Send"), nil), "both calls lock")
	require.Contains(t, bus.Doubt(program.Race, parse("Send;Len"), nil), "few locks")
	require.Empty(t, bus.Doubt(program.Hang, parse("Subscribe,Send"), nil))
	require.Contains(t, bus.Doubt(program.Leak, parse("Subscribe,Close"), nil), "returned channels")
	require.True(t, bus.MayWait(parse("Send;Close")))
	closed, _ := bus.ClosingFirst(parse("Send;after:Len,Close"))
	require.Equal(t, "before:Close;Send;after:Len", closed.String())
}
