package simtest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/story"
	"github.com/windtunnel/windtunnel/sim/story/timeline"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestAReportNamesTheDelayedLineAndWhatOvertookIt(t *testing.T) {
	file, report := recorded(t)
	require.Regexp(t, `(?m)^g1/push is DELAYED at \+99ms, in
  survive_test.go:\d+  _ = env.Sleep\(.*Instant\(99\*time.Millisecond.*
  g1/level OVERTAKES at \+150ms, and continues from
    survive_test.go:\d+  _ = env.Sleep\(.*150\*time.Millisecond\)
  the run passes if g1/push continues at once$`, report.Text())
	require.Regexp(t, `is late by 100ms, at survive_test.go:\d+\n`, report.Summary(100))

	var page strings.Builder
	require.NoError(t, timeline.WritePage(&page, report, file))
	require.Contains(t, page.String(), `"source":"g1/push is DELAYED`)
}

type textFact string

func (f textFact) AppendText(b []byte) []byte { return append(b, f...) }

// lostWakeUp has an order whose sender is never notified, among idle tasks and those of a node that has crashed.
func lostWakeUp(r *check.Run) {
	w := r.World(sim.Config{Stalls: sim.Quiet()})
	serve := func(env core.Env) {
		for _, order := range []string{"order17", "order18"} {
			env.Go("send/"+order, func() {
				_ = env.Sleep(env.Context(), time.Second)
				env.Note(textFact("paid " + order))
				_ = env.NewSignal().Wait(env.Context(), core.Forever)
			})
		}
		_ = env.Sleep(env.Context(), time.Hour)
	}
	w.AddNode("shop", serve)
	crashed := w.AddNode("crashed", serve)
	w.After(time.Millisecond, "crash", func() { crashed.Crash() })
	w.After(time.Minute, "deadline", func() { r.Unreachable("orders are sent", "order17 is not sent") })
	w.Run()
}

func TestAReportOfAHangNamesWhoWaitsWhere(t *testing.T) {
	outcome := check.Execute(check.Settings{Keep: trace.All}, lostWakeUp)
	text := story.Story{Outcome: outcome}.Text()
	require.Regexp(t, `(?m)^shop/send/order17 waits for a signal since \+1s, at
  lines_test.go:\d+  _ = env.NewSignal\(\).Wait.*
the last facts about it:
  \+1s  shop/send/order17  lines_test.go:\d+  paid order17$`, text)
	require.Equal(t, 1, strings.Count(text, " since +"), text)

	searched := check.Execute(check.Settings{}, lostWakeUp)
	require.Empty(t, searched.Sites, "a search does not pay for them")
	require.Equal(t, searched.Hash, outcome.Hash)
}
