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
	p, err := program.Parse("Merge")
	require.NoError(t, err)
	require.Contains(t, tests["Table"].Doubt(program.Hang, p, nil), "an argument of its own method")
}
