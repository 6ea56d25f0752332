package loop

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/process/sandbox"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Ended is a process that has ended.
type Ended struct {
	Passed    int              // the rounds in which the test has passed, before any failure
	Skipped   []string         // the tests and subtests that have skipped themselves
	Failure   *explore.Failure // nil if there is none
	Output    string           // of the round that has failed
	Took, CPU time.Duration
}

// TimedOut reports whether the time limit has ended the process. The test may hang, or only take long.
func (e Ended) TimedOut() bool {
	return e.Failure != nil && verdict.SymptomOf(e.Failure) == verdict.OutOfSteps
}

// Run runs one process with a time limit. The error means that its end says nothing about the test.
func (t Test) Run(ctx context.Context, m Mode, limit time.Duration) (Ended, error) {
	folder, err := group.TempFolder("loop")
	if err != nil {
		return Ended{}, err
	}
	defer os.RemoveAll(folder)
	limited, cancel := context.WithTimeout(ctx, 2*limit+10*time.Second) // -test.timeout does not cover TestMain.
	defer cancel()
	args := append(t.arguments(m), "-test.v", "-test.fullpath", "-test.paniconexit0", "-test.timeout="+limit.String())
	command := exec.CommandContext(limited, t.Package.Binary, args...)
	command.Dir, command.WaitDelay = t.Package.Folder, time.Second
	command.Env = append(command.Environ(), "TMPDIR="+folder, "GORACE=atexit_sleep_ms=0", program.ReportVariable+"=1")
	var output tail
	command.Stdout, command.Stderr = &output, &output
	execute, began := sandbox.Run, time.Now()
	if t.Outside {
		execute = group.Run
	}
	err = execute(command)
	const cannotExecute = 126 // the exit code of the sandbox itself
	state := command.ProcessState
	if state == nil || !state.Exited() || state.ExitCode() == cannotExecute {
		return Ended{}, fmt.Errorf("its process has no result: %w: %s", cmp.Or(limited.Err(), err),
			gotest.LastLines(string(output.text), 1))
	}
	e := t.read(m, string(output.text), state.Success())
	e.Took, e.CPU = time.Since(began), state.UserTime()+state.SystemTime()
	return e, nil
}

const (
	// longProcess ends the growth of the rounds of a process.
	longProcess = 250 * time.Millisecond
	maxRounds   = 1 << 14
	// MaxProcesses is the largest Mode.Processes.
	MaxProcesses = 64
)

// nextRounds multiplies the rounds, which saves the starts of processes. It then begins again with one, because only
// a first round has the races of lazy initialization.
func nextRounds(rounds int, took time.Duration) int {
	if took > longProcess || rounds >= maxRounds {
		return 1
	}
	return 4 * rounds
}

// Repeat runs processes, each with a time limit, until more returns false for one. Those that have begun are finished
// and passed to more, too, because a failing run often takes longest. Calls of more do not overlap.
func (t Test) Repeat(ctx context.Context, m Mode, limit time.Duration, more func(Ended) bool) (failed error) {
	if m.Spins {
		defer spin(ctx)()
	}
	var mu sync.Mutex // guards stopped, failed and more
	var workers sync.WaitGroup
	stopped := false
	goesOn := func(e Ended, err error) bool {
		mu.Lock()
		defer mu.Unlock()
		failed = cmp.Or(failed, err)
		stopped = err != nil || !more(e) || stopped
		return !stopped
	}
	for range m.Processes {
		workers.Go(func() {
			for own, rounds := m, 1; ; {
				own.Rounds = cmp.Or(m.Rounds, rounds)
				e, err := t.Run(ctx, own, limit)
				if !goesOn(e, err) {
					return
				}
				rounds = nextRounds(rounds, e.Took)
			}
		})
	}
	workers.Wait()
	return failed
}

// spin keeps all CPUs busy until stop is called.
func spin(ctx context.Context) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	for range runtime.GOMAXPROCS(0) {
		go func() {
			for ctx.Err() == nil {
				runtime.Gosched()
			}
		}()
	}
	return stop
}
