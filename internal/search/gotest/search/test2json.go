package search

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/render"
)

// jsonEvent is a line of the output.
type jsonEvent struct {
	Time    time.Time
	Action  jsonAction
	Package string
	Test    string   `json:",omitempty"`
	Elapsed *float64 `json:",omitempty"`
	Output  string   `json:",omitempty"`
}

type jsonAction string

const (
	actionPass jsonAction = "pass"
	actionFail jsonAction = "fail"
	actionSkip jsonAction = "skip"
)

// jsonOutcome is how a test has ended. An outcome without a test name is about the whole package.
type jsonOutcome struct {
	pkg, test string
	action    jsonAction
	text      string
}

// ownPackage is the package name for problems of a search that belong to no package. Tools that read the events ignore
// an event without a package.
const ownPackage = "windtunnel"

// WriteEvents writes the result of a search that has ended at a time as the events of go test -json, for gotestsum and
// for editors; see go doc test2json. Each top-level test has one outcome, and the reports of its failures as its
// output. A test that was not searched is skipped, and a search without a verdict has a package that fails. verbose
// selects the long reports. There are no events of subtests, and no times of tests.
func WriteEvents(out io.Writer, r Result, verbose bool, now time.Time) (err error) {
	for i, e := range jsonEventsOf(jsonOutcomesOf(r, verbose), r.Took) {
		e.Time = now
		if i == 0 { // Readers take the total time from the first event and the last.
			e.Time = now.Add(-r.Took)
		}
		err = cmp.Or(err, render.JSON(out, e))
	}
	return err
}

// jsonOutcomesOf returns an outcome for each test, and one for each package that has output of its own.
func jsonOutcomesOf(r Result, verbose bool) (all []jsonOutcome) {
	add := func(o jsonOutcome) {
		at := slices.IndexFunc(all, func(known jsonOutcome) bool { return known.pkg == o.pkg && known.test == o.test })
		if at < 0 {
			all = append(all, o)
			return
		}
		all[at].text += o.text
		if o.action == actionFail {
			all[at].action = actionFail
		}
	}
	for _, t := range r.Tests {
		o := jsonOutcome{t.Package, topOf(t.Test), actionPass, textfmt.Plural(t.Runs, "run") + "\n"}
		switch t.Status {
		case WasSkipped, CouldNotRun:
			o.action, o.text = actionSkip, "not searched: "+t.Reason+"\n"
		case HasFailed: // The test's findings decide its outcome.
			o.text = ""
		case WasSearched:
		}
		add(o)
	}
	for _, f := range r.Findings {
		var report strings.Builder
		explain.Print(&report, []explain.Finding{f}, verbose)
		for _, test := range append([]string{f.Test}, f.Also...) {
			o := jsonOutcome{f.Package, topOf(test), actionFail, strings.TrimLeft(report.String(), "\n")}
			if f.Accepted != "" {
				o.action, o.text = actionPass, fmt.Sprintf("accepted: %s: %s\n", f.Key, f.Accepted)
			} else if f.WasThereBefore() {
				o.action, o.text = actionPass, fmt.Sprintf("%s: %v\n", f.Key, f.Base)
			}
			add(o)
		}
	}
	if lines := r.Account().Lines(); len(lines) > 0 && len(all) > 0 {
		add(jsonOutcome{all[len(all)-1].pkg, "", actionPass, strings.Join(lines, "\n") + "\n"})
	}
	for _, problem := range r.Problems {
		add(jsonOutcome{ownPackage, "", actionFail, problem.Error() + "\n"})
	}
	return all
}

// topOf returns the top-level test to which the outcome of a test or subtest belongs.
func topOf(test string) string {
	if members := gotest.GroupMembers(test); members != nil { // A group of tests is reported under its last member.
		return members[len(members)-1]
	}
	top, _, _ := strings.Cut(test, "/")
	return top
}

// jsonEventsOf returns the events of each package, in the order of their first outcomes.
func jsonEventsOf(all []jsonOutcome, took time.Duration) (events []jsonEvent) {
	output := func(pkg, test, indent, text string) {
		for line := range strings.Lines(text) {
			events = append(events, jsonEvent{Action: "output", Package: pkg, Test: test, Output: indent + line})
		}
	}
	for len(all) > 0 {
		pkg, verdict := all[0].pkg, actionSkip
		events = append(events, jsonEvent{Action: "start", Package: pkg})
		for _, o := range all {
			if o.pkg != pkg {
				continue
			}
			if o.action == actionFail || verdict == actionSkip && o.test != "" {
				verdict = o.action
			}
			if o.test == "" {
				output(pkg, "", "", o.text)
				continue
			}
			events = append(events, jsonEvent{Action: "run", Package: pkg, Test: o.test})
			output(pkg, o.test, "", "=== RUN   "+o.test+"\n")
			output(pkg, o.test, "    ", o.text)
			output(pkg, o.test, "", fmt.Sprintf("--- %s: %s (0.00s)\n", strings.ToUpper(string(o.action)), o.test))
			events = append(events, jsonEvent{Action: o.action, Package: pkg, Test: o.test, Elapsed: new(0.0)})
		}
		word := map[jsonAction]string{actionPass: "ok  ", actionFail: "FAIL", actionSkip: "?   "}[verdict]
		output(pkg, "", "", fmt.Sprintf("%s\t%s\t%.3fs\n", word, pkg, took.Seconds()))
		events = append(events, jsonEvent{Action: verdict, Package: pkg, Elapsed: new(took.Seconds())})
		all = slices.DeleteFunc(all, func(o jsonOutcome) bool { return o.pkg == pkg })
	}
	return events
}
