package load_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/stats"
)

// loginAndOrder returns an iteration with a data file, a defined value and two steps that provide one value each.
func loginAndOrder() *load.Iteration {
	return &load.Iteration{
		Rows:    rows.Table{Columns: []string{"E-Mail address"}},
		Defined: []load.Value{{Name: "note", Value: "${uuid} of ${e-mail address}"}},
		Steps: []load.Step{
			{Name: "login", Target: load.Target{
				URL: "http://shop/${e-mail address}", Provide: []load.Provide{{Name: "token"}},
			}},
			{Name: "order", Target: load.Target{
				URL: "http://shop/${login.token}", Body: []byte("${note}"), Provide: []load.Provide{{Name: "id"}},
			}},
		},
	}
}

func TestAStepsValuesAreProvidedToLaterStepsOnly(t *testing.T) {
	for _, c := range []struct {
		name     string
		before   [3]bool // whether the value is provided before the first step, the second step, and the end
		provides bool
	}{
		{"note", [3]bool{true, true, true}, true},
		{"token", [3]bool{false, true, true}, true},
		{"login.token", [3]bool{false, true, true}, true},
		{"id", [3]bool{false, false, true}, true},
		{"order.token", [3]bool{}, false},
		{"e-mail address", [3]bool{}, true},
		{"uuid", [3]bool{}, false},
	} {
		for step, want := range c.before {
			require.Equal(t, want, loginAndOrder().ProvidedBefore(step, c.name), "%s before step %d", c.name, step)
		}
		require.Equal(t, c.provides, loginAndOrder().Provides(c.name), c.name)
	}
}

func TestOnlyValidExpressionsAreGenerated(t *testing.T) {
	for name, want := range map[string]bool{
		"uuid": true, "random.string(8)": true, "random.string(0)": false, "token": false,
	} {
		require.Equal(t, want, (&load.Iteration{Generated: true}).Generates(name), name)
		require.False(t, (&load.Iteration{}).Generates(name), name)
	}
}

func TestUsersKeepTheirRowIfAStepIsTakenOnce(t *testing.T) {
	i := loginAndOrder()
	require.False(t, i.RowPerUser())
	i.Steps[1].Once = true
	require.True(t, i.RowPerUser())
}

func TestAnIterationListsEachPlaceholderOnce(t *testing.T) {
	single := load.Target{
		URL: "http://shop/${first name}/${id}", Headers: []load.Header{{Name: "A", Value: "${ id }"}},
		Body: []byte("${text|raw} ${}"),
	}
	require.Equal(t, []string{"first name", "id", "text"}, single.IterationPlaceholders())
	require.Equal(t, []string{"first name", "id", "text"}, single.UsedInIteration())
	require.Equal(t, []string{"uuid", "e-mail address"}, loginAndOrder().Defined[0].Uses())
	require.ElementsMatch(t, []string{"uuid", "e-mail address", "login.token", "note"},
		load.Target{Iteration: loginAndOrder()}.UsedInIteration())
}

func TestADefinitionOfOnePlaceholderKeepsItsType(t *testing.T) {
	lookup := func(name string) (load.Value, bool) {
		return load.Value{Name: name, Value: "7", JSON: true}, name == "n"
	}
	for text, want := range map[string]load.Value{
		"${n}":     {Name: "v", Value: "7", JSON: true},
		"${ n }":   {Name: "v", Value: "7", JSON: true},
		"${n}${n}": {Name: "v", Value: "77"},
		"no. ${n}": {Name: "v", Value: "no. 7"},
		"plain":    {Name: "v", Value: "plain"},
	} {
		defined, missing := load.Value{Name: "v", Value: text}.Define(lookup)
		require.Empty(t, missing, text)
		require.Equal(t, want, defined, text)
	}
	for _, text := range []string{"${a}", "${n} ${a} ${b}"} {
		_, missing := load.Value{Name: "v", Value: text}.Define(lookup)
		require.Equal(t, "a", missing, text)
	}
}

func TestTheRequestsOfACloneCanBeReplaced(t *testing.T) {
	original := load.Target{URL: "http://shop", Iteration: loginAndOrder()}
	clone := original.Clone()
	require.Equal(t, original, clone)
	for _, request := range clone.Requests() {
		*request = load.Target{}
	}
	require.Equal(t, loginAndOrder(), original.Iteration)
	require.Equal(t, load.Target{URL: "http://shop"}, load.Target{URL: "http://shop"}.Clone())
}

func TestGeneratedValuesRepeatInAnotherJobOnlyWithASeed(t *testing.T) {
	draw := func(job, workflow string, shard uint32, seed uint64) float64 {
		values := load.Assignment{
			Stream: stats.Stream{Job: job, Workflow: workflow, Shard: shard},
			Target: load.Target{Iteration: &load.Iteration{Seed: seed}},
		}.Source().Iteration(0)
		return values.Fraction()
	}
	require.Equal(t, draw("a", "w", 0, 0), draw("a", "w", 1, 0), "it does not matter which shard has an iteration")
	require.NotEqual(t, draw("a", "w", 0, 0), draw("b", "w", 0, 0))
	require.Equal(t, draw("a", "w", 0, 1), draw("b", "w", 0, 1))
	require.NotEqual(t, draw("a", "w", 0, 1), draw("a", "w", 0, 2))
	require.NotEqual(t, draw("a", "w", 0, 1), draw("a", "x", 0, 1))
}
