package live

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// running returns a job that is in its 90th second.
func running() *View {
	v := &View{
		Name: "checkout", Elapsed: 90 * time.Second,
		Status: protocol.JobStatus{State: protocol.JobRunning, Planned: 12_000},
		Series: &series.Series{StepMS: 1000, LengthMS: 90_000},
	}
	for i := range 90 {
		planned, ms := uint64(100), 4.0
		if i == 70 {
			ms = 300
		}
		at := func(v float64) *float64 { return &v }
		p := series.Point{
			Planned: &planned, Sent: &planned, Answered: 100, OK: 100,
			P50: at(ms), P90: at(ms * 2), P99: at(ms * 4), DelayP99: at(0.8),
		}
		if i > 80 {
			p.OK, p.Failed = 90, 10
		}
		v.Series.Points = append(v.Series.Points, p)
		v.Status.Totals.OK += p.OK
		v.Status.Totals.Started += *p.Sent
		v.Status.Totals.Failed += p.Failed
	}
	v.Status.Causes = stats.Causes{{Outcome: stats.Failed, Status: 503, Count: 90}}
	points := v.Series.Points
	v.Series.Workflows = []series.Line{{Name: "browse", Points: points}, {Name: "検索", Points: points}}
	v.Series.Datacenters = []series.Line{{Name: "dc-a", Points: v.Series.Points}}
	return v
}

func TestViewShowsProgressRateErrorsAndTimes(t *testing.T) {
	shown := strings.Join(running().Lines(100, 40, false), "\n")
	for _, part := range []string{
		"checkout  running  1m30s", "75 %", "9000 of 12000", "100/s of 100/s planned", "90 failed: 90 x status 503",
		"p99  16ms", "p50  4.00ms", "generator delay  0.80ms", "検索", "browse",
	} {
		require.Contains(t, shown, part)
	}
	require.NotContains(t, shown, "dc-a", "a single datacenter has no table")
	require.NotContains(t, shown, "\x1b")
}

// Whatever size the terminal has, no line wraps and nothing scrolls.
func TestViewFitsEverySize(t *testing.T) {
	v := running()
	v.Name = strings.Repeat("a very long name 名前 ", 20)
	v.Series.Workflows[0].Name = v.Name
	for width := 1; width < 200; width += 3 {
		for height := 1; height < 50; height += 4 {
			for _, colour := range []bool{false, true} {
				lines := v.Lines(width, height, colour)
				require.LessOrEqual(t, len(lines), max(1, height-1))
				for _, line := range lines {
					require.Less(t, displayWidth(line), max(width, 2), "%d x %d: %q", width, height, line)
				}
			}
		}
	}
}

func TestViewOfAJobWithoutMeasurements(t *testing.T) {
	v := &View{Name: "j", Status: protocol.JobStatus{State: protocol.JobQueued, Place: 3}}
	require.Contains(t, v.Lines(80, 24, false)[1], "j  queued, place 3 in the queue")
	v.Silence = 12 * time.Second
	require.Contains(t, v.Lines(80, 24, false)[1], "no response from the gate for 12s")
}

// A name may be anything that a JSON file can hold.
func TestNamesCannotControlTheTerminal(t *testing.T) {
	v := running()
	v.Name = "a\x1b[2Jb\rc\u202ed\u009b2Je\nf"
	v.Series.Workflows[0].Name = v.Name
	for _, line := range v.Lines(100, 40, false) {
		require.NotRegexp(t, `[\x00-\x1f\x7f-\x9f\x{202e}]`, line)
	}
}

// Until the gate has responded, nothing is known of the job.
func TestViewBeforeTheFirstStatus(t *testing.T) {
	shown := strings.Join((&View{Name: "j"}).Lines(80, 24, false), "\n")
	require.Contains(t, shown, "j  waiting for the gate")
	require.NotContains(t, shown, "closed model")
}

func TestAPausedJobDoesNotLookFinished(t *testing.T) {
	v := running()
	v.Status.Planned = 9000
	v.Status.Changes = []protocol.WorkflowChange{{Workflow: "browse", Change: load.Change{Action: load.Pause}}}
	v.Status.Workflows = []protocol.WorkflowStatus{{Name: "browse", State: protocol.WorkflowRunning}}
	shown := strings.Join(v.Lines(100, 40, false), "\n")
	require.Contains(t, shown, "9000 requests sent before the pause")
	require.NotContains(t, shown, "100 %")
}
