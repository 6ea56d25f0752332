package searchcmd

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestAStoppedTestShowsWhereItsGoroutinesAre(t *testing.T) {
	body := func(choice.Chooser, bool) explore.Outcome {
		o := explore.Outcome{Failure: &explore.Failure{Key: "a_test.go:9"}}
		for i, line := range []string{"reader a.go:3", "writer a.go:7", "reader a.go:4", "writer a.go:8"} {
			lane, text, _ := strings.Cut(line, " ")
			o.Trace = append(o.Trace, trace.Event{ID: uint64(i + 1), Step: uint64(i + 1), Lane: lane, Text: text})
		}
		return o
	}
	for _, c := range []struct {
		r    ReplayCommand
		code int
		want string
	}{
		{
			ReplayCommand{Until: 3}, 0,
			"step 3, 0s\nreader: a.go:4, at step 3\nwriter: a.go:7, at step 2\nthe last 3 of 3 events:\n",
		},
		{
			ReplayCommand{Break: "writer a.go:7"}, 0,
			"step 2, 0s\nreader: a.go:3, at step 1\nwriter: a.go:7, at step 2\n",
		},
		{ReplayCommand{Break: "nowhere"}, 1, "the run ended after 4 events with a_test.go:9\n"},
	} {
		var out bytes.Buffer
		in := &console.Console{Ctx: t.Context(), Out: &out, Err: &out}
		require.Equal(t, c.code, in.ExitCode(c.r.stopTest(in, explore.File{}, body)))
		require.Contains(t, out.String(), c.want)
	}
}

// A replay that was set aside is a pass if only a nearby schedule has failed (NearReplay), and otherwise an error.
func TestAReplayThatSkipsOrMayHaveFailedIsNoPass(t *testing.T) {
	// OfSetAside returns the account of a number of runs that were all set aside for one reason.
	require.NoError(t, inconclusiveReplay(account.OfSetAside(account.NearReplay, 1)))
	require.ErrorContains(t, inconclusiveReplay(account.OfSetAside(account.Skipped, 1)), "skips itself")
	require.ErrorContains(t, inconclusiveReplay(account.OfSetAside(account.NotRepeated, 1)), "did not fail again")
}
