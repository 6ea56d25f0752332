package gotest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/control"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestReportsSayWhatWentWrongOnMachines(t *testing.T) {
	frame := func(file string, line int) []overlay.Frame {
		return []overlay.Frame{{File: "/go/src/fmt/print.go", Line: 1}, {File: file, Line: line}}
	}
	test := Test{Package: Package{Module: "/module", library: "/go/src"}}
	run := overlay.Result{Faults: []overlay.Fault{
		{Kind: "crash", Node: "b", Text: "its process is killed"},
		{Kind: "partition", At: time.Second, Text: "a, b cut off for 800ms", Effects: 3},
		{
			Kind: "power cut", Node: "a", At: 2 * time.Second, Text: "the power fails before", Effects: 1,
			Stack: frame("/module/store.go", 12),
			Lost: []overlay.Loss{
				{What: "the creation of /log is lost", Stack: frame("/module/store.go", 7)},
				{What: "12 bytes of /log at 0 are lost"},
			},
		},
	}}
	account := test.account(run)
	require.True(t, account.LosesPower())
	text := Finding{Machines: account.Machines, Disks: "testdata/failures/x.disks"}.Text()
	require.Contains(t, text, `what goes wrong on its machines:
  network after 1s: a, b cut off for 800ms
  a after 2s: the power fails before store.go:12`)
	require.Contains(t, text, "\n    the creation of /log is lost, by store.go:7")
	require.Contains(t, text, "\n    12 bytes of /log at 0 are lost\n")
	require.Contains(t, text, "\ndisks after the power cut: testdata/failures/x.disks\n")
	require.NotContains(t, text, "killed", "it made no difference")
	require.Equal(t, []explore.Fault{
		{Kind: "crash", Injected: 1}, {Kind: "partition", Injected: 1, Biting: 1},
		{Kind: "power cut", Injected: 1, Biting: 1},
	}, counts(run.Faults))
}

func TestFailuresOfStoresHaveDifferentKeys(t *testing.T) {
	for key, store := range map[string]control.StoreFailure{
		"queue/x_test.go:9: the store loses data":      {Verdict: control.StoreLosesData, Lost: []int{3}},
		"queue/x_test.go:9: the empty store is broken": {Verdict: control.StoreIsBroken, Empty: true},
	} {
		output := "    x_test.go:9: any words" + strings.ReplaceAll(store.Record(), "\n", "\n        ") + "\nFAIL\n"
		f, details := sample().failure(overlay.Result{Output: []byte(output)})
		require.Equal(t, key, f.Key)
		require.Equal(t, "any words", f.Message)
		require.Equal(t, &store, details.Store)
	}
}

func TestEndOfANodeIsKnownByItsRecord(t *testing.T) {
	for key, printed := range map[string]string{
		"node a ends":                    "no licence\n",
		"panic at queue/queue.go:31":     failingOutputs["panic"].output,
		"data race at queue/queue.go:12": failingOutputs["data race"].output,
	} {
		output := "PASS\n" + control.Ended{Node: "a", Code: 2, At: time.Second, Output: printed}.Record()
		f, details := sample().failure(overlay.Result{Output: []byte(output)})
		require.Equal(t, []any{key, "a", time.Second, "a"}, []any{f.Key, f.Who, f.At, details.EndedNode})
	}
	f, _ := sample().failure(overlay.Result{Output: []byte("\nnode a has ended by itself, exit code 1:\n")})
	require.Equal(t, "the test fails", f.Key, "a test may print anything")
}

func TestReportsHaveTheLastOutputOfEachNode(t *testing.T) {
	var events []trace.Event
	for second := range 10 {
		for _, node := range []string{"b", "a", "ended"} {
			at := time.Duration(second) * time.Second
			events = append(events, trace.Event{At: at, Lane: node, Kind: trace.Log, Text: strconv.Itoa(second)})
		}
	}
	log := logOf(events)
	require.Contains(t, string(log.Bytes()), "\n    9.000000 ended: 9\n")
	text := Finding{LastLines: log.tail(7*time.Second, "ended"), Log: "x.log"}.Text()
	require.Contains(t, text, "last output of its nodes:\n  a after 3s: 3\n")
	require.Contains(t, text, "\n  a after 7s: 7\n  b after 3s: 3\n")
	require.Contains(t, text, "\n  b after 7s: 7\nall output: x.log\n")
}
