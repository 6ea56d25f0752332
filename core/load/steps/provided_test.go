package steps

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/http"
)

// A workflow provides values from its responses to later workflows. If two responses arrive at once, all passed values
// must come from the same response.
func TestValuesOfOneResponseStayTogether(t *testing.T) {
	answer := func(user string) []load.Value {
		return []load.Value{{Name: "token", Value: user}, {Name: "sid", Value: user}}
	}
	var passed []load.Value
	p := newProvided(load.Assignment{})
	require.Nil(t, p)
	p.add(answer("nobody"))
	p = &provided{}
	p.pass = func(v load.Value) {
		passed = append(passed, v)
		if len(passed) == 1 {
			p.add(answer("bob")) // arrives while the values of the first response are passed on
		}
	}
	p.add(answer("ann"))
	require.Equal(t, answer("ann"), passed)
}

// The gate fills in a request's placeholders, and turns escapes such as ${!user} into literal text. The worker must not
// take that text for a placeholder.
func TestARequestThatTheGateHasFilledIsNotFilledAgain(t *testing.T) {
	written := load.Target{Method: "GET", URL: "http://127.0.0.1/${!user}/${!!name}"}
	filled, missing := written.FillProvided(func(string) (load.Value, bool) { return load.Value{}, false })
	require.Empty(t, missing)
	plan, err := prepare(filled, "")
	require.NoError(t, err)
	want, err := http.NewRequest(filled)
	require.NoError(t, err)
	require.Equal(t, want, plan[0].request)
}
