package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/windtunnel/windtunnel/benchmarks/machine"
)

// contender is a version of windtunnel, with its examples/raft.
type contender struct {
	command, folder string
	once, runs      time.Duration // CPU time of all turns: of what a search does once, and of its runs
}

// compareSpeed searches examples/raft with this checkout and with another one, in alternating turns, and prints the CPU
// time of a run. Each turn has another base seed.
func compareSpeed(ctx context.Context, s settings, other string) error {
	var both [2]contender
	for i, root := range []string{other, ".."} {
		command, err := filepath.Abs(filepath.Join(s.out, fmt.Sprint("windtunnel", i)))
		if err != nil {
			return err
		}
		both[i] = contender{command: command, folder: filepath.Join(root, "examples", "raft")}
		if _, err := output(ctx, root, "go", "build", "-o", command, "./cmd/windtunnel"); err != nil {
			return err
		}
		if _, err := both[i].search(ctx, s.seed, 1); err != nil { // it fills the build cache
			return err
		}
	}
	for turn := range s.bases {
		for i := range both {
			once, err1 := both[i].search(ctx, s.seed+turn, 1)
			all, err2 := both[i].search(ctx, s.seed+turn, 1+s.seeds)
			if err := errors.Join(err1, err2); err != nil {
				return err
			}
			both[i].once += once
			both[i].runs += all - once
		}
	}
	fmt.Printf("%s\n\n| CPU time, %d turns of %d runs | a run | building and examining |\n|---|---|---|\n",
		machine.Describe(), s.bases, s.seeds)
	turns := time.Duration(s.bases)
	for i, name := range []string{other, "this checkout"} {
		fmt.Printf("| %s | %v | %v |\n", name, (both[i].runs / turns / time.Duration(s.seeds)).Round(time.Millisecond),
			(both[i].once / turns).Round(time.Millisecond))
	}
	fmt.Printf("\n%.2f times the runs for the same CPU time\n", both[0].runs.Seconds()/both[1].runs.Seconds())
	return nil
}

// search returns the CPU time of a search, with that of its processes.
func (c contender) search(ctx context.Context, seed uint64, runs int) (time.Duration, error) {
	command := exec.CommandContext(ctx, c.command, "test", "--run", "^TestEntriesAreKept$", "--for", "24h",
		"--seed", fmt.Sprint(seed), "--seeds", fmt.Sprint(runs))
	command.Dir, command.Env = c.folder, append(os.Environ(), "GOWORK=off")
	if text, err := command.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("windtunnel test in %s: %w: %s", c.folder, err, lastLine(text))
	}
	return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), nil
}
