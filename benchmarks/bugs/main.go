// Command bugs searches for known bugs with `windtunnel test`, and prints the tables of bugs-found.md and
// search.md. Run it in the folder benchmarks:
//
//	go run ./bugs hard                 our own hard bugs, and their corrected forms
//	go run ./bugs fixes                what verify says about wrong and right fixes of the hard bugs and examples
//	go run ./bugs libraries            libraries for PostgreSQL and Redis, and the releases that fix them
//	go run ./bugs stores               embedded stores under power cuts; confirming a panic needs strace
//	go run ./bugs servers              servers under power cuts and partitions
//	go run ./bugs -only bbolt stores   only the stores whose name contains "bbolt"
//
// The tests are ours. They import the code of others, in the versions that their go.mod pins. The failure files and
// disks of the latest search of a store or server stay in testdata/failures of its package.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

const (
	root     = ".."       // the folder of windtunnel's module
	clusters = "clusters" // the folder of the module with stores and servers
)

// settings are the flags, and the folder for programs and copies of tests.
type settings struct {
	only        string
	seeds, runs int
	folder      string
}

func main() {
	var s settings
	flag.StringVar(&s.only, "only", "", "those whose name contains one of these texts, with commas")
	flag.IntVar(&s.seeds, "seeds", 0, "the most runs of a search; 0: as many as the manual says")
	flag.IntVar(&s.runs, "runs", 12, "how often one seed of each server is run")
	flag.Parse()
	if err := run(s, strings.Join(flag.Args(), " ")); err != nil {
		fmt.Fprintf(os.Stderr, "bugs: %v\n", err)
		os.Exit(1)
	}
}

func run(s settings, name string) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	measure, known := map[string]func() error{
		"hard":      func() error { return s.measureHardBugs(ctx) },
		"fixes":     func() error { return s.measureFixes(ctx) },
		"libraries": func() error { return s.measureBugs(ctx, libraries, libraryPlan) },
		"stores":    func() error { return s.measureSubjects(ctx, name, stores) },
		"servers":   func() error { return s.measureSubjects(ctx, name, servers) },
	}[name]
	if !known {
		return errors.New("the argument must be hard, fixes, libraries, stores or servers")
	}
	if s.seeds < 0 || s.runs < 1 {
		return fmt.Errorf("-seeds is %d and -runs is %d, must be positive", s.seeds, s.runs)
	}
	if s.folder, err = os.MkdirTemp("", "windtunnel-bugs"); err != nil {
		return err
	}
	defer scratch.Remove(s.folder)
	if _, err := goCommand(ctx, root, "build", "-o", s.windtunnel(), "./cmd/windtunnel"); err != nil {
		return err
	}
	return measure()
}

func (s settings) windtunnel() string { return filepath.Join(s.folder, "windtunnel") }

// choose returns the items whose name contains any of several comma-separated texts.
func choose[T fmt.Stringer](all []T, only string) (chosen []T, err error) {
	for _, one := range all {
		inName := func(part string) bool { return strings.Contains(one.String(), part) }
		if slices.ContainsFunc(strings.Split(only, ","), inName) {
			chosen = append(chosen, one)
		}
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("-only %s selects none of %v", only, all)
	}
	return chosen, nil
}

// goCommand runs the go command in a folder, and returns its standard output.
func goCommand(ctx context.Context, folder string, args ...string) (string, error) {
	command := exec.CommandContext(ctx, "go", args...)
	var messages bytes.Buffer
	command.Dir, command.Stderr = folder, &messages
	out, err := command.Output()
	if err != nil {
		err = fmt.Errorf("go %s: %w\n%s%s", strings.Join(args, " "), err, out, &messages)
	}
	return strings.TrimSpace(string(out)), err
}
