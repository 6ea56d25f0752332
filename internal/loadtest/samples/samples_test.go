package samples

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// machine is the part of an Env that is needed.
type machine struct{ core.Env }

func (machine) Now() core.Instant { return core.Instant(time.Hour) }

func (machine) Wall() time.Time { return time.Date(2026, 5, 4, 10, 0, 0, 0, time.UTC) }

// sending is an engine that has sent some requests.
type sending func(to load.Recorder)

func (s sending) Run(_ context.Context, _ core.Env, _ load.Assignment, to load.Recorder) error {
	s(to)
	return nil
}

func TestEachRequestIsARow(t *testing.T) {
	var out bytes.Buffer
	table := Create(func(fill func(io.Writer) error) error { return fill(&out) }, true)
	var tally load.Tally
	at := core.Instant(30 * time.Minute)
	sample := load.Sample{
		Planned: at, Sent: at.Add(time.Millisecond), End: at.Add(8 * time.Millisecond), Status: 503,
		Outcome: stats.Failed, Cause: "key k7f3a9; or\n", BytesSent: 10, BytesReceived: 20,
		Phases: stats.Phases{Connect: 2 * time.Millisecond, FirstByte: 5 * time.Millisecond},
	}
	target := load.Target{Secrets: []load.Value{{Name: "secrets.KEY", Value: "k7f3a9"}}}
	a := load.Assignment{Stream: stats.Stream{Datacenter: "local", Workflow: "=1+1"}, Target: target}
	send := sending(func(to load.Recorder) { to.Done(sample) })
	require.NoError(t, table.Engine(send).Run(t.Context(), machine{}, a, &tally))

	a.Target.Iteration = &load.Iteration{Steps: []load.Step{{Name: "é"}}}
	steps := sending(func(to load.Recorder) {
		to.(load.StepRecorder).Step("é", load.Sample{Planned: at, Sent: at, End: at, Status: 200})
		to.Done(sample) // the iteration is no request
	})
	require.NoError(t, table.Engine(steps).Run(t.Context(), machine{}, a, &tally))
	require.NoError(t, table.Close())
	_ = table.Engine(send).Run(t.Context(), machine{}, a, &tally) // too late, and no panic

	text, marked := strings.CutPrefix(out.String(), "\ufeff")
	require.True(t, marked)
	all, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	require.NoError(t, err)
	require.Equal(t, strings.Split(strings.TrimSpace(header), ","), all[0])
	require.Equal(t, [][]string{
		{
			"2026-05-04T09:30:00.000000Z", "2026-05-04T09:30:00.001000Z", "local", "'=1+1", "", "failed", "503",
			"key ***; or\n", "8.000", "1.000", "", "2.000", "", "5.000", "", "10", "20",
		},
		{
			"2026-05-04T09:30:00.000000Z", "2026-05-04T09:30:00.000000Z", "local", "'=1+1", "é", "ok", "200",
			"", "0.000", "0.000", "", "", "", "", "", "0", "0",
		},
	}, all[1:])
	var counted stats.Tally
	tally.Drain(&counted)
	require.EqualValues(t, 3, counted.Counts.Failed, "everything is passed on")
}

// The load does not wait for the disk.
func TestWhatTheDiskCannotTakeIsLeftOutAndReported(t *testing.T) {
	stalled, full := make(chan struct{}), errors.New("no space left")
	table := create(func(fill func(io.Writer) error) error {
		return fill(writer(func() error {
			<-stalled
			return full
		}))
	}, false, 2)
	var tally load.Tally
	row := load.Sample{Cause: strings.Repeat("c", blockSize)}
	require.NoError(t, table.Engine(sending(func(to load.Recorder) {
		for range 10 {
			to.Done(row)
		}
	})).Run(t.Context(), machine{}, load.Assignment{}, &tally))
	close(stalled)
	err := table.Close()
	require.ErrorIs(t, err, full)
	require.Regexp(t, `\n[78] rows are missing: the disk was too slow`, err.Error())
}

type writer func() error

func (w writer) Write(b []byte) (int, error) { return len(b), w() }
