package simtest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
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
the last facts about it, without routine ones:
  \+0s .* starts shop/send/order17
  \+1s  shop/send/order17  lines_test.go:\d+  paid order17$`, text)
	require.Equal(t, 1, strings.Count(text, " since +"), text)

	searched := check.Execute(check.Settings{}, lostWakeUp)
	require.Empty(t, searched.Sites, "a search does not pay for them")
	require.Equal(t, searched.Hash, outcome.Hash)
}

func serveOrder(env core.Env, isReady *bool) (isServed bool) {
	_ = env.Sleep(env.Context(), 2*time.Millisecond)
	env.Note(textFact("received"))
	if !*isReady {
		giveUp(env)
	}
	return *isReady
}

func giveUp(env core.Env) { env.Log().Warn("gave up") }

func TestAReportNamesTheCodeThatOnlyTheFailingRunReaches(t *testing.T) {
	body := func(r *check.Run) {
		w, isReady, isServed := r.World(sim.Config{Stalls: sim.Quiet()}), false, false
		w.After(check.Draw(r, "ready after", time.Millisecond, time.Second), "ready", func() { isReady = true })
		w.AddNode("shop", func(env core.Env) { isServed = serveOrder(env, &isReady) })
		w.After(time.Minute, "deadline", func() {
			if !isServed {
				r.Unreachable("orders are served", "one is not")
			}
		})
		w.AddNode("idle", func(env core.Env) { _ = env.Sleep(env.Context(), time.Hour) })
		w.Run()
	}
	scenario, end := check.Repeated("orders", body)
	defer end()
	found := searchSites(t, 20, body).Found
	require.NotEmpty(t, found)
	_, report := story.Reduce(t.Context(), explore.Shrinking{}, scenario.Body, 1, found[0])
	require.Regexp(t, `(?m)^code to read first:
  \+2ms shop/boot: logs "gave up" \(in 0 of 1 passing runs\)
    giveUp at lines_test.go:\d+, from serveOrder at .*
\S`, report.Text())
}
