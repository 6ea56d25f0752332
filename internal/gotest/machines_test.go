package gotest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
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
	for message, key := range map[string]string{
		"the store loses data: after the power cut, it lacks 3": "store_test.go:9: the store loses data",
		"the empty store is broken: exit code 1":                "store_test.go:9: the empty store is broken",
		"the answer is wrong: 3":                                "store_test.go:9",
	} {
		f := explore.Failure{Key: "store_test.go:9", Message: message}
		nameStoreFailure(&f)
		require.Equal(t, key, f.Key)
	}
}
