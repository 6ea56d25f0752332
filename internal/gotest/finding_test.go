package gotest

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/overlay"
)

// point is a point as the runtime records it: the frames of the standard library first.
func point(goroutine, number uint32, kind overlay.Kind, operation, file string, line int) overlay.Taken {
	taken := overlay.Taken{
		Delay:    overlay.Delay{Goroutine: goroutine, Point: number, Kind: kind},
		Function: "example.com/m/queue.worker",
	}
	if operation != "" {
		taken.Stack = append(taken.Stack, overlay.Frame{Function: operation, File: "/go/src/sync/mutex.go", Line: 1})
	}
	taken.Stack = append(taken.Stack, overlay.Frame{Function: "example.com/m/queue.worker", File: file, Line: line})
	return taken
}

func TestReportShowsTheLinesOfTheProgram(t *testing.T) {
	module := t.TempDir()
	file := filepath.Join(module, "queue.go")
	text := "package queue\n\tm.Lock()\n\tm.Unlock()\n\tgo work()\n\tc <- 1\n"
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	test := Test{Name: "TestX", Package: Package{
		Path: "example.com/m/queue", Folder: module, Module: module, library: "/go/src",
	}}
	account := test.account(overlay.Result{
		Delays: []overlay.Taken{
			point(1, 2, overlay.Yield, "sync.(*Mutex).Unlock", file, 3), point(2, 1, overlay.MaxStall, "", file, 5),
			point(1, 3, overlay.Yield, "", file, 4),
		},
		Events: []overlay.Taken{
			point(1, 1, 0, "sync.(*Mutex).Lock", file, 2), // before the first delay
			point(1, 2, 0, "sync.(*Mutex).Unlock", file, 3),
			point(2, 1, 0, "", file, 5), point(2, 2, 0, "", file, 5), // a line once
			point(1, 3, 0, "", file, 4),
		},
	})
	finding := Finding{
		Package: "example.com/m/queue", Test: "TestX", Kind: WrongResult, Key: "queue_test.go:9",
		Message: "got 1\nwant 2", Times: 3, Runs: 100, Held: account.Held, Steps: account.Steps,
		Replay: "windtunnel test --replay x.json",
		Native: &Confirmation{Places: []Slept{{account.Held[0].Place, 20}}, Runs: 20, Failed: 12},
	}
	require.Equal(t, `--- FAIL: example.com/m/queue.TestX: wrong result, in 3 of 100 runs
queue_test.go:9
  got 1
  want 2
it fails when goroutines are delayed at 3 places:
  worker    after queue.go:3   m.Unlock()  until no other can run
  worker#2  before queue.go:5  c <- 1      while timers fire, for at most 5ms
  worker    after queue.go:4   go work()   until no other can run
what happens then:
  worker    queue.go:3  m.Unlock()  (delayed)
  worker#2  queue.go:5  c <- 1      (delayed)
  worker    queue.go:4  go work()   (delayed)
plain go test, with a sleep of 20ms at queue.go:3: 12 of 20 runs fail in the same way
replay: windtunnel test --replay x.json
`, finding.Text())
}

func TestGoroutinesAreHeldBackAfterTheyHaveSent(t *testing.T) {
	sent := overlay.Taken{Delay: overlay.Delay{Goroutine: 1, Point: 3, Kind: overlay.Yield}, Stack: []overlay.Frame{
		{Function: "net.memorySent", File: "/go/src/net/memory.go", Line: 1},
		{Function: "net.(*UDPConn).WriteTo", File: "/go/src/net/udpsock.go", Line: 1},
		{Function: "example.com/m/queue.send", File: "/m/queue/queue.go", Line: 4},
	}}
	require.Equal(t, "after", sample().account(overlay.Result{Delays: []overlay.Taken{sent}}).Held[0].When)
	sent.Stack = sent.Stack[1:]
	require.Equal(t, "before", sample().account(overlay.Result{Delays: []overlay.Taken{sent}}).Held[0].When)
}

func TestGoroutinesAreNamedAfterTheirCode(t *testing.T) {
	ofTest := func(goroutine uint32, cut bool, functions ...string) overlay.Taken {
		taken := overlay.Taken{
			Delay: overlay.Delay{Goroutine: goroutine, Point: 1}, Function: "testing.(*T).Run.gowrap1", Cut: cut,
		}
		for _, function := range functions {
			taken.Stack = append(taken.Stack, overlay.Frame{Function: function, File: "/m/queue/x_test.go", Line: 1})
		}
		return taken
	}
	require.Equal(t, map[uint32]string{1: "TestX", 2: "TestX.func1", 3: "TestX#2"}, sample().goroutines(overlay.Result{
		Events: []overlay.Taken{
			ofTest(1, true, "example.com/m/queue.helper"),
			ofTest(2, false, "example.com/m/queue.helper", "example.com/m/queue.TestX.func1"),
			ofTest(3, true, "example.com/m/queue.helper"),
		},
	}))
}

func TestFailuresWithManyDelaysShowTheirLastSteps(t *testing.T) {
	finding := Finding{Held: make([]Held, maxHeld+1)}
	for range 100 {
		finding.Steps = append(finding.Steps, Step{Goroutine: "worker", Held: true})
	}
	require.Equal(t, maxSteps/2, strings.Count(finding.Text(), "(delayed)"))
}

func TestReportsHaveEveryTestAndFailure(t *testing.T) {
	result := Result{
		Base: 7, Took: 3 * time.Second,
		Tests: []Searchable{
			{Package: "example.com/m", Test: "TestA", Runs: 10}, {Package: "example.com/m", Test: "TestB", Runs: 5},
			{Package: "example.com/m", Test: "TestC", Reason: "two runs with one seed were different"},
			{Package: "example.com/n", Reason: "its tests do not build:\nn.go:1: <oops>"},
		},
		Findings: []Finding{
			{Package: "example.com/m", Test: "TestA", Kind: Race, Key: "data race at m.go:3", Message: "```"},
			{Package: "example.com/m", Test: "TestA", Kind: WrongResult, Key: "m_test.go:8", Message: "got 1"},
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
