package explain

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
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
	a := described(module, overlay.Result{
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
		Message: "got 1\nwant 2", Times: 3, Runs: 100, Held: a.Held, Steps: a.Steps,
		Replay: "windtunnel test --replay x.json",
		Native: &Confirmation{Places: []Slept{{a.Held[0].Place, 20}}, Runs: 20, Failed: 12},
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

func TestFailuresWithManyDelaysShowTheirLastSteps(t *testing.T) {
	finding := Finding{Held: make([]account.Held, account.MaxHeld+1)}
	for range 100 {
		finding.Steps = append(finding.Steps, account.Step{Goroutine: "worker", Held: true})
	}
	require.Equal(t, maxSteps/2, strings.Count(finding.Text(), "(delayed)"))
}

// described returns the account of a run in a module.
func described(module string, r overlay.Result) account.Account {
	return account.Of(inModule(module), "TestX", r, verdict.Verdict{})
}

func inModule(folder string) gotest.Package {
	return gotest.Package{Path: "example.com/m/queue", Folder: folder, Module: folder, Library: "/go/src"}
}
