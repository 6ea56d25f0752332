package register_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/examples/register"
)

func TestVersionsAreOrderedByCounterAndThenByWriter(t *testing.T) {
	ascending := []register.Version{
		{}, {Counter: 1, Writer: "a", Value: "z"}, {Counter: 1, Writer: "b", Value: "y"}, {Counter: 2, Writer: "a"},
	}
	for i, v := range ascending {
		for k, w := range ascending {
			require.Equal(t, i < k, v.Before(w), "%v before %v", v, w)
		}
	}
}

func TestKindsAndVersionsAreShownInWords(t *testing.T) {
	for want, value := range map[string]fmt.Stringer{
		"query": register.Query, "have": register.Have, "store": register.Store, "stored": register.Stored,
		"kind 0": register.Kind(0), "kind 5": register.Kind(5),
		`2.a="x"`: register.Version{Counter: 2, Writer: "a", Value: "x"},
	} {
		require.Equal(t, want, value.String())
	}
}

func TestMessagesAndStateSurviveTheWire(t *testing.T) {
	version, round := register.Version{Counter: 2, Writer: "a", Value: "x"}, register.Round{Life: 3, Number: 4}
	for sent, received := range map[wire.Message]wire.Message{
		&register.Message{Kind: register.Store, Round: round, Version: version}: new(register.Message),
		&register.State{Life: 5, Version: version}:                              new(register.State),
	} {
		require.NoError(t, wire.Unmarshal(wire.Marshal(sent), received))
		require.Equal(t, sent, received)
	}
}
