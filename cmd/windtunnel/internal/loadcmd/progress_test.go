package loadcmd

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// A job may be waiting from its first status on, so that no change of state triggers the message.
func TestAJobThatWaitsSaysWhatFor(t *testing.T) {
	var out bytes.Buffer
	p := newProgress(NewIO(&console.Console{Out: &out}), "j1", nil)
	now := time.Now()
	p.update(protocol.JobStatus{Job: "j1", State: protocol.JobQueued, Message: "waiting for datacenter dc-b"}, now)
	p.tick(now.Add(500*time.Millisecond), 0)
	require.Equal(t, "job j1 starting\n", out.String())
	p.tick(now.Add(time.Second), 0)
	p.tick(now.Add(2*time.Second), 0)
	require.Equal(t, "job j1 starting\njob j1 QUEUED: waiting for datacenter dc-b\n", out.String())
}

// Anybody who can reach a gate can cancel a job with a reason of their choice. Escape sequences in that text must not
// reach the terminals of other users.
func TestTextOfUsersDoesNotControlTheTerminal(t *testing.T) {
	var out, problems bytes.Buffer
	c := NewIO(&console.Console{Out: &out, Err: &problems})
	newProgress(c, "j1", nil).update(protocol.JobStatus{
		Job: "j1", State: protocol.JobRunning, Message: "\x1b[2J\x1b]0;title\a\u009b1A é\tdone",
	}, time.Now())
	require.Equal(t, "job j1 RUNNING: \ufffd[2J\ufffd]0;title\ufffd\ufffd1A é\ufffddone\n", out.String())
	c.Problem(errors.New("two\nlines\x1b[2J"))
	require.Equal(t, "windtunnel: two\nlines\ufffd[2J\n", problems.String())
}

func TestLinesOfALargeJobFitEightyColumns(t *testing.T) {
	var out bytes.Buffer
	p := newProgress(NewIO(&console.Console{Out: &out}), "j1", nil)
	p.status = protocol.JobStatus{Planned: 3_600_000, Totals: stats.Counts{OK: 3_599_000}}
	for _, elapsed := range []time.Duration{3598 * time.Second, 3599 * time.Second} {
		p.recent.Add(310 * time.Microsecond)
		p.recentCount = 100_000
		p.line(elapsed)
	}
	require.Contains(t, out.String(), "3599000 of 3600000")
	for line := range strings.SplitSeq(out.String(), "\n") {
		require.LessOrEqual(t, len(line), 80, line)
	}
}

func TestMutingOneStepOfARateSearchDoesNotMuteTheSearch(t *testing.T) {
	var out bytes.Buffer
	c := NewIO(&console.Console{Out: &out})
	c.muted().sayf("step\n")
	c.sayf("search\n")
	require.Equal(t, "search\n", out.String())
}
