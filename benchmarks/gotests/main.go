// Command gotests measures `windtunnel test` on tests that other people have written.
//
//	go run ./gotests                    the test suites of well-known modules, 20 runs of each test
//	go run ./gotests -only yamux,raft   those whose module contains one of these texts
//	go run ./gotests -table             the table of the results so far, without running anything
//	go run ./gotests -hard gotests/testdata/hard   after how many runs hard bugs are found
//	go run ./gotests -hard gotests/testdata/hard -corrected   their corrected forms: any failure is a false alarm
//
// Modules are pinned (modules.go). They are fetched with the go command and copied to the folder of -out, where their
// results are kept, too. No source of theirs is part of this repository.
//
// Tests of others may connect to anything. So each process that runs them has a network of its own in which there is
// nothing but loopback (private.go). That needs Linux, with the programs unshare and ip.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"time"
)

func main() {
	var s settings
	flag.StringVar(&s.only, "only", "", "modules or hard bugs whose name contains one of these texts, with commas")
	flag.StringVar(&s.out, "out", filepath.Join(os.TempDir(), "windtunnel-gotests"), "folder of copies and results")
	flag.DurationVar(&s.search, "for", 3*time.Minute, "the longest search of a module")
	flag.IntVar(&s.runs, "runs", 20, "schedules for each test of a module")
	flag.BoolVar(&s.native, "native", false, "also run the modules with plain go test")
	flag.Uint64Var(&s.seed, "seed", 1, "base seed of the searches")
	flag.StringVar(&s.windtunnel, "windtunnel", "", "the windtunnel command; by default it is built")
	table := flag.Bool("table", false, "only print the results so far")
	hard := flag.String("hard", "", "a module with hard bugs, to search these")
	flag.BoolVar(&s.corrected, "corrected", false, "run the corrected forms of hard bugs")
	flag.IntVar(&s.seeds, "seeds", 100, "runs of each hard bug")
	flag.Uint64Var(&s.bases, "bases", 1, "base seeds of each hard bug")
	flag.BoolVar(&s.longDelays, "long-delays", false, "search hard bugs as windtunnel test --long-delays does")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	var err error
	switch {
	case s.search <= 0 || s.seeds <= 0 || s.runs <= 0 || s.bases == 0:
		err = errors.New("-for, -runs, -seeds and -bases must be positive")
	case *table:
		err = printSuites(os.Stdout, s.out)
	case *hard != "":
		err = runHard(ctx, s, *hard)
	default:
		err = runSuites(ctx, s)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "gotests: %v\n", err)
		os.Exit(1)
	}
}

// settings are the flags.
type settings struct {
	only       string
	out        string
	search     time.Duration
	seed       uint64
	seeds      int
	runs       int
	native     bool
	windtunnel string
	corrected  bool
	bases      uint64
	longDelays bool
}

// selected reports whether -only selects a name.
func (s settings) selected(name string) bool {
	for part := range strings.SplitSeq(s.only, ",") {
		if strings.Contains(name, strings.TrimSpace(part)) {
			return true
		}
	}
	return false
}

func runSuites(ctx context.Context, s settings) error {
	if err := s.prepare(ctx); err != nil {
		return err
	}
	ran := 0
	for _, m := range modules {
		if !s.selected(m.path) {
			continue
		}
		ran++
		fmt.Printf("%s %s\n", m.path, m.version)
		r, err := m.run(ctx, s)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil { // the others are still worth their time
			r.Error = err.Error()
			fmt.Printf("  %v\n", err)
		}
		if err := r.write(s.out); err != nil {
			return err
		}
	}
	if ran == 0 {
		return fmt.Errorf("no module matches %q", s.only)
	}
	return printSuites(os.Stdout, s.out)
}

// prepare makes the folder of results, checks that tests can be kept from the network, and builds the command.
func (s *settings) prepare(ctx context.Context) error {
	folder, err := filepath.Abs(s.out)
	if err != nil {
		return err
	}
	s.out = folder
	if err := os.MkdirAll(s.out, 0o755); err != nil {
		return err
	}
	if err := checkPrivate(ctx); err != nil {
		return err
	}
	if s.windtunnel != "" {
		s.windtunnel, err = filepath.Abs(s.windtunnel)
		return err
	}
	s.windtunnel = filepath.Join(s.out, "windtunnel")
	// This module does not require what the command imports.
	_, err = output(ctx, "..", "go", "build", "-o", s.windtunnel, "./cmd/windtunnel")
	return err
}
