package search

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
)

func TestReportsHaveEveryTestAndFailure(t *testing.T) {
	result := Result{
		Base: 7, Took: 3 * time.Second,
		Tests: []Searchable{
			{Package: "example.com/m", Test: "TestA", Runs: 10}, {Package: "example.com/m", Test: "TestB", Runs: 5},
			{Package: "example.com/m", Test: "TestC", Reason: "two runs with one seed were different"},
			{Package: "example.com/n", Reason: "its tests do not build:\nn.go:1: <oops>"},
		},
		Findings: []explain.Finding{
			{
				Package: "example.com/m", Test: "TestA", Kind: explain.Race, Key: "data race at m.go:3",
				Message: "```",
			},
			{Package: "example.com/m", Test: "TestA", Kind: explain.WrongResult, Key: "m_test.go:8"},
		},
		Problems: []error{errors.New("old.json: damaged")},
	}
	var out bytes.Buffer
	require.NoError(t, result.Report().JUnit(&out))
	var suites struct {
		Suite struct {
			Name     string `xml:"name,attr"`
			Tests    int    `xml:"tests,attr"`
			Failures int    `xml:"failures,attr"`
			Errors   int    `xml:"errors,attr"`
			Skipped  int    `xml:"skipped,attr"`
		} `xml:"testsuite"`
	}
	require.NoError(t, xml.Unmarshal(out.Bytes(), &suites))
	require.Equal(t, "windtunnel test", suites.Suite.Name)
	require.Equal(t, [4]int{6, 2, 1, 2},
		[4]int{suites.Suite.Tests, suites.Suite.Failures, suites.Suite.Errors, suites.Suite.Skipped})

	out.Reset()
	require.NoError(t, JSON(&out, result))
	types := map[string]int{}
	for line := range strings.Lines(out.String()) {
		var parsed map[string]any
		require.NoError(t, json.Unmarshal([]byte(line), &parsed), line)
		types[parsed["type"].(string)]++
	}
	require.Equal(t, map[string]int{"test": 4, "failure": 2, "problem": 1, "end": 1}, types)
	require.Contains(t, out.String(), `"kind":"data race"`)

	out.Reset()
	require.NoError(t, result.Report().Markdown(&out))
	require.Contains(t, out.String(), "# windtunnel test: FAILED\n\nCoverage: searched 0 of 4 tests; ")
	require.Contains(t, out.String(), "\n\n15 runs of 2 tests in 3s, base seed 7.\n")
	require.Contains(t, out.String(), "- example.com/m.TestC: two runs with one seed were different\n")
	require.Contains(t, out.String(), "````\n--- FAIL: example.com/m.TestA: data race")

	out.Reset()
	result.Report().Annotations(&out)
	require.Contains(t, out.String(), "::error file=m.go,line=3,title=example.com/m.TestA")
}
