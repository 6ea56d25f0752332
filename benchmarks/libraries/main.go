// Command libraries searches for known bugs of libraries for PostgreSQL and Redis: those of
// docs/start/bugs-found.md. Run it in the folder benchmarks:
//
//	go run ./libraries [-only pq,asynq]
//
// It fails unless each bug is found within 100 runs from each of three base seeds, and the library passes 300 runs with
// its fix. The tests were written knowing the bugs, but aim no fault.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
)

const baseSeeds = 3

// budgets are the numbers of runs with which a bug is searched, until one finds it.
var budgets = []int{20, 100}

// settings are the flags, and where the work is done.
type settings struct {
	only, windtunnel string
	fixedRuns        int
	root, scratch    string
}

func main() {
	var s settings
	flag.StringVar(&s.only, "only", "", "names of libraries, with commas; all by default")
	flag.StringVar(&s.windtunnel, "windtunnel", "", "the absolute path of a binary; it is built by default")
	flag.IntVar(&s.fixedRuns, "fixed", 300, "runs with the fix; 0 for none")
	flag.Parse()
	if err := s.run(); err != nil {
		fmt.Fprintf(os.Stderr, "libraries: %v\n", err)
		os.Exit(1)
	}
}

func (s settings) run() (err error) {
	chosen, err := choose(s.only)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if s.root, err = filepath.Abs(".."); err != nil {
		return err
	}
	if s.scratch, err = os.MkdirTemp("", "windtunnel-libraries"); err != nil {
		return err
	}
	defer os.RemoveAll(s.scratch)
	if s.windtunnel == "" {
		s.windtunnel = filepath.Join(s.scratch, "windtunnel")
		if _, err := goCommand(ctx, s.root, "build", "-o", s.windtunnel, "./cmd/windtunnel"); err != nil {
			return err
		}
	}
	fmt.Println("| library | failing runs, by base seed | with the fix |\n|---|---|---|")
	for _, l := range chosen {
		if failed := s.measure(ctx, l); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", l.name, failed))
		}
	}
	return err
}

func choose(only string) (chosen []library, err error) {
	if only == "" {
		return libraries, nil
	}
	for name := range strings.SplitSeq(only, ",") {
		at := slices.IndexFunc(libraries, func(l library) bool { return l.name == name })
		if at < 0 {
			return nil, fmt.Errorf("-only has %q, which is no folder of benchmarks/libraries", name)
		}
		chosen = append(chosen, libraries[at])
	}
	return chosen, nil
}

// measure prints the row of a library. It works in a copy of its folder.
func (s settings) measure(ctx context.Context, l library) error {
	folder := filepath.Join(s.scratch, l.name)
	if err := os.CopyFS(folder, os.DirFS(filepath.Join("libraries", l.name))); err != nil {
		return err
	}
	if _, err := goCommand(ctx, folder, "mod", "edit", "-replace=github.com/windtunnel/windtunnel="+s.root); err != nil {
		return err
	}
	var found []string
	var wrong error
	for seed := 1; seed <= baseSeeds; seed++ {
		o, err := s.find(ctx, folder, l, seed)
		if err != nil {
			return err
		}
		found = append(found, o.String())
		if o.failed == 0 {
			wrong = errors.Join(wrong, fmt.Errorf("the bug is not found from base seed %d", seed))
		}
	}
	var fixed outcome
	if s.fixedRuns > 0 {
		err := l.fix(ctx, folder)
		if err == nil {
			fixed, err = s.search(ctx, folder, 1, s.fixedRuns)
		}
		if wrong = errors.Join(wrong, err); err == nil && (fixed.failed > 0 || fixed.runs < s.fixedRuns) {
			wrong = errors.Join(wrong, fmt.Errorf("with the fix, %v runs fail: %q", fixed, fixed.messages))
		}
	}
	fmt.Printf("| %s | %s | %v |\n", l.name, strings.Join(found, ", "), fixed)
	return wrong
}

// find searches until it has found the bug of a library. Any other failure is an error.
func (s settings) find(ctx context.Context, folder string, l library, seed int) (o outcome, err error) {
	for _, runs := range budgets {
		if o, err = s.search(ctx, folder, seed, runs); err != nil || o.failed > 0 {
			break
		}
	}
	for _, message := range o.messages {
		if !strings.Contains(message, l.symptom) {
			return o, fmt.Errorf("base seed %d finds another failure: %s", seed, message)
		}
	}
	return o, err
}

// outcome is what a search has found.
type outcome struct {
	runs, failed int
	messages     []string // of its failures
}

func (o outcome) String() string { return fmt.Sprintf("%d of %d", o.failed, o.runs) }

// search runs the test of a folder. It knows nothing of earlier searches.
func (s settings) search(ctx context.Context, folder string, seed, runs int) (o outcome, err error) {
	out, err := os.MkdirTemp(s.scratch, "out")
	if err != nil {
		return o, err
	}
	command := exec.CommandContext(ctx, s.windtunnel, "test", "--json", "--for=24h", "--shrink=0", "--parallel=1",
		"--out="+out, fmt.Sprint("--seed=", seed), fmt.Sprint("--seeds=", runs))
	var messages bytes.Buffer
	command.Dir, command.Stderr = folder, &messages
	printed, err := command.Output()
	if err != nil && command.ProcessState.ExitCode() != 1 { // 1: it has found a failure
		return o, fmt.Errorf("windtunnel test: %w\n%s%s", err, &messages, printed)
	}
	for text := range bytes.Lines(printed) {
		var line struct {
			Type, Reason, Message string
			Runs, Times           int
		}
		if err := json.Unmarshal(text, &line); err != nil {
			return o, err
		}
		switch {
		case line.Type == "problem", line.Reason != "":
			return o, errors.New(line.Reason + line.Message)
		case line.Type == "test":
			o.runs = line.Runs
		case line.Type == "failure":
			o.failed, o.messages = o.failed+line.Times, append(o.messages, line.Message)
		}
	}
	return o, nil
}

// goCommand runs the go command in a folder, and returns its standard output.
func goCommand(ctx context.Context, folder string, args ...string) (string, error) {
	command := exec.CommandContext(ctx, "go", args...)
	var messages bytes.Buffer
	command.Dir, command.Stderr = folder, &messages
	printed, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, &messages)
	}
	return strings.TrimSpace(string(printed)), nil
}
