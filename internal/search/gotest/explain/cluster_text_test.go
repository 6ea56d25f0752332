package explain

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

func TestReportsListTheFaultsThatHadAnEffect(t *testing.T) {
	frame := func(file string, line int) []overlay.Frame {
		return []overlay.Frame{{File: "/go/src/fmt/print.go", Line: 1}, {File: file, Line: line}}
	}
	r := overlay.Result{Faults: []overlay.Fault{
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
	a := describeResult("/module", r)
	require.True(t, a.HasDisksToKeep())
	text := Finding{Machines: a.Machines, Disks: "testdata/failures/x.disks"}.Text()
	require.Contains(t, text, `what goes wrong on its machines:
  network after 1s: a, b cut off for 800ms
  a after 2s: the power fails before store.go:12`)
	require.Contains(t, text, "\n    the creation of /log is lost, by store.go:7")
	require.Contains(t, text, "\n    12 bytes of /log at 0 are lost\n")
	require.Contains(t, text, "\ndisks after the power cut: testdata/failures/x.disks\n")
	require.NotContains(t, text, "killed", "it made no difference")
}

func TestManyThreadDelaysTakeOneLine(t *testing.T) {
	r := overlay.Result{Faults: []overlay.Fault{
		{Kind: "delayed thread", Node: "b", At: 2 * time.Second, Text: "its thread 7 is delayed", Effects: 1},
		{Kind: "crash", Node: "a", At: 3 * time.Second, Text: "its process is killed", Effects: 1},
	}}
	for i := range maxThreadDelays + 1 {
		at := time.Duration(i+1) * time.Second
		r.Faults = append(r.Faults, overlay.Fault{Kind: "delayed thread", Node: "a", At: at, Text: "one", Effects: 1})
	}
	text := Finding{Machines: describeResult("/module", r).Machines}.Text()
	require.Contains(t, text, `what goes wrong on its machines:
  a after 1s: its threads are delayed 5 times, the last time after 5s
  b after 2s: its thread 7 is delayed
  a after 3s: its process is killed
`)
	require.NotContains(t, text, ": one")
}

// A report keeps the disks after a power cut, unless the node runs PostgreSQL or MySQL.
func TestDisksAreKeptUnlessOnlyDatabasesLosePower(t *testing.T) {
	for protocol, want := range map[string]bool{"": true, "redis": true, "postgres": false, "mysql": false} {
		r := overlay.Result{
			Faults: []overlay.Fault{{Kind: "power cut", Node: "a", Effects: 1}},
			Guests: []overlay.Guest{{Node: "a", Protocol: protocol}},
		}
		require.Equal(t, want, describeResult("/module", r).HasDisksToKeep(), protocol)
	}
}

func TestReportsHaveTheLastOutputOfNodes(t *testing.T) {
	text := Finding{LastLines: narrative.Log{{Node: "a", At: 3 * time.Second, Text: "ready"}}, Log: "x.log"}.Text()
	require.Contains(t, text, "last output of its nodes:\n  a after 3s: ready\nall output: x.log\n")
}

func TestReportOmitsDelaysIfAnInterruptPreventedRecordingThem(t *testing.T) {
	require.Contains(t, Finding{File: "f.json"}.Text(), "no goroutine has to be delayed")
	require.NotContains(t, Finding{File: "f.json", Undescribed: true}.Text(), "delayed")
}
