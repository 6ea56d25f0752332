package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

// What windtunnel test says of a test that it does not search.
const (
	differs = "two runs with one seed were different"
	noTime  = "no time was left for it"
	tooSlow = "a run takes longer than" // in real time, which depends on the load of the machine
)

// counts are the tests of a module by what windtunnel says of them.
type counts struct {
	run, pass, repeat int     // no time was left to run the others
	seconds           float64 // of one run of each test
	failures          int     // that replay: a time-out on a busy machine does not
}

func (r result) counts() counts {
	var c counts
	for _, f := range r.Found {
		if f.Replays {
			c.failures++
		}
	}
	for _, t := range r.Tests {
		c.seconds += t.Seconds
		if t.Reason == noTime && t.Seconds == 0 || strings.HasPrefix(t.Reason, tooSlow) {
			continue
		}
		c.run++
		switch {
		case t.Reason == "", t.Reason == noTime: // it has run twice, without delays
			c.pass++
			c.repeat++
		case t.Reason == differs:
			c.pass++
		}
	}
	return c
}

// printSuites prints the results in a folder as Markdown: a table, and a list of what was found and what fails.
func printSuites(out io.Writer, folder string) error {
	var all []result
	for _, m := range modules {
		r, err := readResult(folder, m)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		all = append(all, r)
	}
	if len(all) == 0 {
		return fmt.Errorf("%s has no results", folder)
	}
	fmt.Fprintf(out, "\n%s\n\n"+
		"| module | tests | run | pass | repeat | go test | windtunnel | runs | failures | verdict after |\n"+
		"|---|---|---|---|---|---|---|---|---|---|\n", all[len(all)-1].Machine)
	var tests, run, pass, repeat, runs, failures int
	for _, r := range all {
		c := r.counts()
		native := "not run"
		if r.Native.Passed+len(r.Native.Failed) > 0 {
			native = fmt.Sprintf("%.1f s", r.Native.Seconds)
		}
		fmt.Fprintf(out, "| %s %s | %d | %d | %d | %d | %s | %.1f s | %s | %d | %.0f s |\n", r.Module, r.Version,
			len(r.Tests), c.run, c.pass, c.repeat, native, c.seconds, thousands(r.Runs), c.failures, r.Verdict)
		tests, run, pass, repeat = tests+len(r.Tests), run+c.run, pass+c.pass, repeat+c.repeat
		runs, failures = runs+r.Runs, failures+c.failures
	}
	fmt.Fprintf(out, "| all | %s | %s | %s | %s | | | %s | %d | |\n\n",
		thousands(tests), thousands(run), thousands(pass), thousands(repeat), thousands(runs), failures)
	for _, r := range all {
		r.list(out)
	}
	return nil
}

// list prints what the table only counts.
func (r result) list(out io.Writer) {
	if r.Error != "" {
		fmt.Fprintf(out, "- %s: incomplete: %s\n", r.Module, r.Error)
	}
	for _, f := range r.Found {
		confirmed := "not tried without windtunnel: " + cmp.Or(f.NotTried, "no reason given")
		if f.Native != nil {
			confirmed = fmt.Sprintf("%d of %d runs of plain go test fail with a sleep there",
				f.Native.Failed, f.Native.Runs)
		}
		message, _, _ := strings.Cut(strings.TrimSpace(f.Message), "\n")
		replays := "it does not replay"
		if f.Replays {
			replays = "it replays"
		}
		fmt.Fprintf(out, "- %s: %s: %s: %s: %s; in %d of %d runs; %s; %s\n",
			r.Module, f.Test, f.Kind, f.Key, message, f.Times, f.Runs, confirmed, replays)
	}
	for _, t := range r.Tests {
		if t.Reason != "" && t.Reason != noTime {
			reason, _, _ := strings.Cut(t.Reason, "\n")
			fmt.Fprintf(out, "- %s: %s is not searched: %s\n", r.Module, t.Test, reason)
		}
	}
}

// thousands formats n with commas.
func thousands(n int) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}
