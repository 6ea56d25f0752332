package search

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
)

func TestEachTestAndPackageEndsWithItsVerdict(t *testing.T) {
	var out bytes.Buffer
	require.NoError(t, WriteEvents(&out, Result{
		Tests: []Searchable{
			{Package: "a", Test: "TestPasses", Status: WasSearched, Runs: 5},
			{Package: "b", Test: "TestAccepted", Status: HasFailed},
			{Package: "a", Test: "TestFails/sub", Status: HasFailed},
			{Package: "a", Test: "TestAlso", Status: HasFailed},
			{Package: "c", Test: "TestSlow", Status: CouldNotRun, Reason: "too slow"},
		},
		Findings: []explain.Finding{
			{Package: "a", Test: "TestFails/sub", Also: []string{"TestAlso"}, Key: "a.go:1", Message: "oversold"},
			{Package: "a", Test: "TestFails", Key: "a.go:2", Accepted: "later"},
			{Package: "b", Test: "TestAccepted", Key: "b.go:1", Accepted: "harmless"},
		},
		Problems: []error{errors.New("a file is damaged")},
	}, false, time.Time{}))
	var actions []string
	output := map[string]string{}
	for line := range strings.Lines(out.String()) {
		var e jsonEvent
		require.NoError(t, json.Unmarshal([]byte(line), &e))
		name := strings.TrimSpace(e.Package + " " + e.Test)
		output[name] += e.Output
		if e.Output == "" {
			actions = append(actions, string(e.Action)+" "+name)
		}
	}
	require.Equal(t, []string{
		"start a", "run a TestPasses", "pass a TestPasses", "run a TestFails", "fail a TestFails", "run a TestAlso",
		"fail a TestAlso", "fail a", "start b", "run b TestAccepted", "pass b TestAccepted", "pass b",
		"start c", "run c TestSlow", "skip c TestSlow", "skip c", "start windtunnel", "fail windtunnel",
	}, actions)
	require.Contains(t, output["a TestFails"], "oversold")
	require.Contains(t, output["c TestSlow"], "too slow")
	require.Contains(t, output["windtunnel"], "a file is damaged")
}
