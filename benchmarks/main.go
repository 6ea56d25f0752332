// Command benchmarks compares windtunnel with its alternatives and prints the figures of the performance page.
//
//	go run .                          everything, about three minutes
//	go run . -only transport          the sections whose title contains that
//	go run . -rounds 15 -slice 300ms  more and longer turns, for a noisy machine
//
// A figure is a ratio wherever there is an alternative. Both sides run in this process, on this machine, in
// alternating turns of a slice of time each, and the ratio is the median of the turns' ratios. Whatever slows the
// machine for a moment then slows both sides, and whatever slows only one side affects one turn of many.
//
// It is a module of its own, so that windtunnel does not depend on the alternatives.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/benchmarks/machine"
)

// settings says how many turns to measure, and how long each takes. In a turn, one contestant runs: windtunnel or an
// alternative.
type settings struct {
	rounds int           // turns of each contestant; at least 1
	slice  time.Duration // approximate length of one turn
	test   *testing.T    // needed by testing/synctest, one of the contestants
}

// section measures one part of the system and prints its table.
type section struct {
	title   string
	measure func(settings) ([]figure, error)
}

func sections() []section {
	return []section{
		{"Load generator", measureGenerator},
		{"Scheduler", measureScheduler},
		{"Whole systems", measureSystems},
		{"Cluster in simulation", measureCluster},
		{"Size of the cluster", measureSizes},
		{"Transport and calls", measureTransport},
		{"Collector", measureCollector},
		{"Histories", measureHistory},
		{"Distinct values", measureDistinct},
		{"Gate over TCP", measureGate},
		{"Ledger", measureLedgers},
		{"Certificates", measureCertificates},
	}
}

func main() {
	runAsChild() // Some measurements run this program again as a child process.
	testing.Init()
	s := settings{}
	flag.IntVar(&s.rounds, "rounds", 7, "turns for each contestant")
	flag.DurationVar(&s.slice, "slice", 200*time.Millisecond, "length of a turn")
	only := flag.String("only", "", "measure the sections whose title contains this")
	flag.Parse()
	everything := func(t *testing.T) {
		s.test = t
		if err := run(os.Stdout, s, *only); err != nil {
			t.Fatal(err)
		}
	}
	all := func(string, string) (bool, error) { return true, nil }
	testing.Main(all, []testing.InternalTest{{Name: "figures", F: everything}}, nil, nil)
}

func run(out io.Writer, s settings, only string) error {
	if s.rounds < 1 || s.slice <= 0 {
		return fmt.Errorf("rounds is %d and slice %v, both must be above 0", s.rounds, s.slice)
	}
	began := time.Now()
	fmt.Fprintf(out, "%s\n", machine.Describe())
	for _, part := range sections() {
		if !strings.Contains(strings.ToLower(part.title), strings.ToLower(only)) {
			continue
		}
		figures, err := part.measure(s)
		if err != nil {
			return fmt.Errorf("%s: %w", part.title, err)
		}
		printTable(out, part.title, figures)
		runtime.GC()
	}
	fmt.Fprintf(out, "\n%d turns of %v each; %v in all.\n", s.rounds, s.slice,
		time.Since(began).Round(time.Second))
	return nil
}
