package samples

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// machine is a core.Env with fixed clocks. It has only the methods that a Table, the CSV writer under test, needs.
type machine struct{ core.Env }

func (machine) Now() core.Instant { return core.Instant(time.Hour) }

func (machine) Wall() time.Time { return time.Date(2026, 5, 4, 10, 0, 0, 0, time.UTC) }

// sending is an engine that calls a function to record some requests.
type sending func(to load.Recorder)

func (s sending) Run(_ context.Context, _ core.Env, _ load.Assignment, to load.Recorder) error {
	s(to)
	return nil
}

func TestEachRequestIsARow(t *testing.T) {
	var out bytes.Buffer
	// The argument true makes the table begin with a byte order mark.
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
		to.Done(sample) // an iteration gets no row of its own
	})
	require.NoError(t, table.Engine(steps).Run(t.Context(), machine{}, a, &tally))
	require.NoError(t, table.Close())
	_ = table.Engine(send).Run(t.Context(), machine{}, a, &tally) // must not panic after Close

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
	require.EqualValues(t, 3, counted.Counts.Failed, "the table forwards every sample to the tally")
}

// addRows adds n numbered rows. Each is large enough to fill one of the table's buffers (blocks).
func addRows(t *testing.T, table *Table, n int) {
	require.NoError(t, table.Engine(sending(func(to load.Recorder) {
		for i := range n {
			to.Done(load.Sample{Status: 200, BytesSent: uint64(i), Cause: strings.Repeat("c", blockSize)})
		}
	})).Run(t.Context(), machine{}, load.Assignment{}, &load.Tally{}))
}

// requireRows requires that a CSV text has the n rows of addRows, in order.
func requireRows(t *testing.T, table io.Reader, n int) {
	all, err := csv.NewReader(table).ReadAll()
	require.NoError(t, err)
	require.Equal(t, n+1, len(all))
	for i, row := range all[1:] {
		require.Equal(t, strconv.Itoa(i), row[len(row)-2])
	}
}

func TestAStalledOutputLosesNoRowAndDelaysNoRequest(t *testing.T) {
	var out bytes.Buffer
	stalled, folder := make(chan struct{}), t.TempDir()
	// create is like Create, but also takes the length of the queues in blocks, and the temporary file (spool) that
	// holds the rows which do not fit in them.
	table := create(func(fill func(io.Writer) error) error {
		<-stalled
		return fill(&out)
	}, false, 2, &spool{folder: folder})
	addRows(t, table, 20)
	close(stalled)
	require.NoError(t, table.Close())
	requireRows(t, &out, 20)
	left, err := os.ReadDir(folder)
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestWithoutATemporaryFileRowsWaitForTheOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		table := create(func(fill func(io.Writer) error) error {
			synctest.Wait() // until all queues are full
			return fill(&out)
		}, false, 2, &spool{folder: filepath.Join(t.TempDir(), "missing")})
		addRows(t, table, 20)
		require.NoError(t, table.Close())
		requireRows(t, &out, 20)
	})
}

func TestAnOutputThatFailsIsReported(t *testing.T) {
	full := errors.New("no space left")
	table := create(func(func(io.Writer) error) error { return full }, false, 2, &spool{folder: t.TempDir()})
	addRows(t, table, 20)
	require.ErrorIs(t, table.Close(), full)
}
