package timeline

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// traces generates runs of a few nodes that send, lose and duplicate messages, and wake each other.
func traces() *rapid.Generator[[]trace.Event] {
	return rapid.Custom(func(t *rapid.T) []trace.Event {
		lanes := []string{"a", "a/push", "b", "b/push", "c", "c#1/boot", "world"}
		kinds := []trace.Kind{
			trace.Step, trace.Note, trace.Send, trace.Deliver, trace.Drop, trace.Log, trace.Node,
		}
		var events []trace.Event
		id, at := uint64(0), time.Duration(0)
		for range rapid.IntRange(0, 40).Draw(t, "events") {
			at += time.Duration(rapid.IntRange(0, 2_000_000).Draw(t, "later"))
			e := trace.Event{
				At: at, Lane: rapid.SampledFrom(lanes).Draw(t, "lane"),
				Kind: rapid.SampledFrom(kinds).Draw(t, "kind"), Text: rapid.String().Draw(t, "text"),
				Cause: rapid.Uint64Range(0, id).Draw(t, "cause"),
			}
			if e.Kind != trace.Log {
				id++
				e.ID = id
			}
			events = append(events, e)
		}
		return events
	})
}

func exported(t require.TestingT, format string, events []trace.Event) *bytes.Buffer {
	var out bytes.Buffer
	require.NoError(t, Export(&out, format, explore.Outcome{Trace: events}))
	return &out
}

func TestShiVizClocksMatchHappensBefore(t *testing.T) {
	line := regexp.MustCompile(`^(\S*) ({.*})$`)
	rapid.Check(t, func(t *rapid.T) {
		events := traces().Draw(t, "events")
		// ShiViz, a viewer of vector clocks, reads the first line of a file as the regular expression for events, and
		// the second line as its delimiter.
		header, log, ok := strings.Cut(exported(t, "shiviz", events).String(), "\n\n")
		require.True(t, ok)
		require.Equal(t, `(?<event>.*)\n(?<host>\S*) (?<clock>{.*})`, header)
		lines := strings.Split(strings.TrimSuffix(log, "\n"), "\n")
		var described []int // the events that are exported
		for i, e := range events {
			if e.ID != 0 && e.Kind != trace.Step {
				described = append(described, i)
			}
		}
		if len(described) == 0 {
			return
		}
		require.Len(t, lines, 2*len(described))
		before := happenedBefore(events)
		clocks := make([]map[string]int, len(described))
		own := map[string]int{}
		for n, i := range described {
			parts := line.FindStringSubmatch(lines[2*n+1])
			require.NotNil(t, parts, lines[2*n+1])
			require.NoError(t, json.Unmarshal([]byte(parts[2]), &clocks[n]))
			require.Equal(t, hostOf(events[i].Lane), parts[1])
			own[parts[1]]++
			require.Equal(t, own[parts[1]], clocks[n][parts[1]], "a host counts its own events")
			require.True(t, strings.HasPrefix(lines[2*n], events[i].Kind.String()))
		}
		for n, i := range described {
			for m, j := range described[:n] {
				host := hostOf(events[j].Lane)
				knows := clocks[n][host] >= clocks[m][host]
				require.Equal(t, before[i].Bit(j) == 1, knows, "%v before %v", events[j], events[i])
			}
		}
	})
}

// hostOf returns the node of a lane, which is written "node#boot/task".
func hostOf(lane string) string {
	node, _, _ := strings.Cut(lane, "/")
	node, _, _ = strings.Cut(node, "#")
	return node
}

// happenedBefore follows the order of events on each node and all causes. It returns, for each event, the set
// of events before it.
func happenedBefore(events []trace.Event) []*big.Int {
	before := make([]*big.Int, len(events))
	latest, position := map[string]int{}, map[uint64]int{}
	for i, e := range events {
		before[i] = new(big.Int)
		if e.ID == 0 {
			continue
		}
		include := func(j int) {
			before[i].Or(before[i], before[j])
			before[i].SetBit(before[i], j, 1)
		}
		if j, known := latest[hostOf(e.Lane)]; known {
			include(j)
		}
		if j, known := position[e.Cause]; known {
			include(j)
		}
		latest[hostOf(e.Lane)], position[e.ID] = i, i
	}
	return before
}

// In Chrome's trace format, an event is a slice, and an arrow between two slices is a flow.
func TestChromeArrowsJoinTheSlicesOfMessages(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		events := traces().Draw(t, "events")
		var whole map[string]json.RawMessage
		require.NoError(t, json.Unmarshal(exported(t, "chrome", events).Bytes(), &whole))
		var all, slices []chromeEvent
		decoder := json.NewDecoder(bytes.NewReader(whole["traceEvents"]))
		decoder.DisallowUnknownFields()
		require.NoError(t, decoder.Decode(&all))
		for _, e := range all {
			if e.Phase == "X" {
				slices = append(slices, e)
			}
		}
		require.Len(t, slices, len(events), "every event is a slice")

		// Slices are in the order of the events, so each can be compared with its event.
		position := map[uint64]int{}
		sent := map[int]bool{}
		for i, e := range events {
			if e.ID != 0 {
				position[e.ID] = i
			}
			from, known := position[e.Cause]
			if (e.Kind == trace.Deliver || e.Kind == trace.Drop) && known && events[from].Kind == trace.Send {
				require.True(t, slices[i].FlowIn)
				require.Equal(t, slices[from].Flow, slices[i].Flow)
				sent[from] = true
			} else {
				require.False(t, slices[i].FlowIn)
			}
		}
		flows := map[int]bool{}
		for i, slice := range slices {
			require.Equal(t, sent[i], slice.FlowOut)
			if slice.FlowOut {
				require.False(t, flows[slice.Flow], "a flow begins once")
				flows[slice.Flow] = true
			}
		}
	})
}

func TestChromeExportHasSpansWithDurations(t *testing.T) {
	described, _ := exampleFailure() // a small failing run with faults
	var file struct {
		TraceEvents []chromeEvent `json:"traceEvents"`
	}
	require.NoError(t, json.Unmarshal(exported(t, "chrome", described.Outcome.Trace).Bytes(), &file))
	var lasts []string
	for _, e := range file.TraceEvents {
		if e.Phase == "b" || e.Phase == "e" {
			lasts = append(lasts, fmt.Sprint(e.Phase, e.ID, " ", e.Category, " ", e.At))
		}
	}
	assert.Equal(t, []string{
		"b1 fault 10000.000", "e1 fault 40000.000", "b2 down 50000.000", "e2 down 100000.000",
		"b3 paused 60000.000", "e3 paused 70000.000",
	}, lasts)
}

func TestJSONLinesExportHasTheTraceEvents(t *testing.T) {
	described, _ := exampleFailure()
	back, err := trace.Read(exported(t, "jsonl", described.Outcome.Trace))
	require.NoError(t, err)
	assert.Equal(t, described.Outcome.Trace, back)
}

func TestAnUnknownExportFormatListsTheKnownFormats(t *testing.T) {
	require.EqualError(t, Export(&bytes.Buffer{}, "gif", explore.Outcome{}),
		`export: no format "gif"; there are: chrome, jsonl, porcupine, shiviz`)
	described, _ := exampleFailure()
	for _, format := range slices.DeleteFunc(Formats(), func(f string) bool { return f == "porcupine" }) {
		require.ErrorIs(t, Export(fullDiskWriter{}, format, described.Outcome), errFull, format)
	}
}

func TestCheckFormatAcceptsOnlyTheKnownFormats(t *testing.T) {
	for _, name := range Formats() {
		require.NoError(t, CheckFormat(name))
	}
	require.EqualError(t, CheckFormat("svg"), `export: no format "svg"; there are: chrome, jsonl, porcupine, shiviz`)
}
