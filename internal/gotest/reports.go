package gotest

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/internal/junit"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Result is a whole search.
type Result struct {
	Base     uint64
	Took     time.Duration // real time of the search, without the build and the reports
	Tests    []Searchable
	Findings []Finding
	Problems []error // a kept file that could not be replayed, a run without a result: the search has failed
	// Assertions has those of the programs that must hold in some run.
	Assertions []assertions.Count
}

// Searchable is a test of a search, or a package whose tests could not even be listed.
type Searchable struct {
	Package string   `json:"package"`
	Test    string   `json:"test,omitempty"`
	Runs    int      `json:"runs"`
	Earlier int      `json:"earlier_runs,omitempty"` // of earlier calls, since the package has changed
	Alone   bool     `json:"one_schedule,omitempty"` // no other goroutine runs beside the test
	Seconds float64  `json:"seconds,omitempty"`      // real time of a run without delays
	Notes   []string `json:"notes,omitempty"`        // what it wanted from outside: "refused tcp 192.0.2.1:80"
	Reason  string   `json:"reason,omitempty"`       // why it was not searched
	// Left is where goroutines are that the test leaves behind in every run: "cache.(*Cache).clean at cache.go:12".
	Left []string `json:"left,omitempty"`
}

// Name returns the package with the test.
func (s Searchable) Name() string {
	if s.Test == "" {
		return s.Package
	}
	return s.Package + "." + s.Test
}

// Failed reports whether anything failed, known failures included, but not those that are accepted.
func (r Result) Failed() bool {
	return len(r.Problems) > 0 || slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Accepted == "" })
}

// Runs returns the number of runs of all tests.
func (r Result) Runs() int {
	runs := 0
	for _, t := range r.Tests {
		runs += t.Runs
	}
	return runs
}

// Searched returns the number of tests that had runs.
func (r Result) Searched() int {
	searched := 0
	for _, t := range r.Tests {
		if t.Runs > 0 {
			searched++
		}
	}
	return searched
}

// JSON writes a line for each test, failure, assertion and problem, and a last one with totals. The field type
// says which it is.
func JSON(out io.Writer, r Result) error {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	for _, t := range r.Tests {
		if err := encoder.Encode(struct {
			Type string `json:"type"`
			Searchable
		}{"test", t}); err != nil {
			return err
		}
	}
	for _, f := range r.Findings {
		if err := encoder.Encode(struct {
			Type string `json:"type"`
			Finding
		}{"failure", f}); err != nil {
			return err
		}
	}
	for _, a := range r.Assertions {
		if err := encoder.Encode(struct {
			Type string `json:"type"`
			assertions.Count
		}{"assertion", a}); err != nil {
			return err
		}
	}
	for _, problem := range r.Problems {
		if err := encoder.Encode(map[string]any{"type": "problem", "message": problem.Error()}); err != nil {
			return err
		}
	}
	return encoder.Encode(struct {
		Type     string   `json:"type"`
		Base     uint64   `json:"base_seed"`
		Tests    int      `json:"tests"`
		Searched int      `json:"searched"`
		Runs     int      `json:"runs"`
		Failures int      `json:"failures"`
		Seconds  float64  `json:"seconds"`
		Coverage Coverage `json:"coverage"`
	}{"end", r.Base, len(r.Tests), r.Searched(), r.Runs(), len(r.Findings), r.Took.Seconds(), r.Coverage()})
}

// JUnit writes a test case for each test and for each failure. Readers expect at most one failure in a case.
func JUnit(out io.Writer, r Result) error {
	s := junit.Suite{
		Name: "windtunnel test", Time: fmt.Sprintf("%.3f", r.Took.Seconds()),
		Properties: []junit.Property{{Name: "base seed", Value: fmt.Sprint(r.Base)}},
	}
	failed := map[string]bool{}
	for _, f := range r.Findings {
		if f.Accepted != "" {
			continue
		}
		name := f.Test
		if failed[f.Package+"."+f.Test] {
			name += ": " + f.Key
		}
		failed[f.Package+"."+f.Test] = true
		s.Cases = append(s.Cases, junit.Case{Class: f.Package, Name: name, Failure: &junit.Problem{
			Message: f.Message, Kind: f.Kind.String(), Text: f.Text(),
		}})
	}
	for _, t := range r.Tests {
		switch {
		case failed[t.Name()]:
		case t.Reason != "":
			s.Cases = append(s.Cases, junit.Case{
				Class: t.Package, Name: t.Test, Skipped: &junit.Skipped{Message: "not searched: " + t.Reason},
			})
		default:
			s.Cases = append(s.Cases, junit.Case{Class: t.Package, Name: t.Test, Out: fmt.Sprintf("%d runs", t.Runs)})
		}
	}
	for _, problem := range r.Problems {
		s.Cases = append(s.Cases, junit.Case{Class: "windtunnel.test", Name: "search", Error: &junit.Problem{
			Message: "the search is incomplete", Kind: "problem", Text: problem.Error(),
		}})
	}
	return junit.Write(out, s)
}

// Markdown writes a summary for a CI job.
func Markdown(out io.Writer, r Result) error {
	var b strings.Builder
	verdict := "no failures"
	if r.Failed() {
		verdict = "FAILED"
	}
	fmt.Fprintf(&b, "# windtunnel test: %s\n\nCoverage: %s.\n\n%d runs of %d tests in %v, base seed %d.\n",
		verdict, r.Coverage(), r.Runs(), r.Searched(), r.Took.Round(time.Second), r.Base)
	for _, f := range r.Findings {
		accepted := ""
		if f.Accepted != "" {
			accepted = ", accepted"
		}
		fmt.Fprintf(&b, "\n## %s: %s%s\n\n", inMarkdown.Replace(f.Test), f.Kind, accepted)
		fenced(&b, f.Text())
	}
	for _, problem := range r.Problems {
		b.WriteString("\n## The search is incomplete\n\n")
		fenced(&b, problem.Error())
	}
	first := true
	for _, t := range r.Tests {
		if t.Reason == "" {
			continue
		}
		if first {
			b.WriteString("\n## Not searched\n\n")
			first = false
		}
		reason, _, _ := strings.Cut(t.Reason, "\n")
		fmt.Fprintf(&b, "- %s: %s\n", inMarkdown.Replace(t.Name()), inMarkdown.Replace(reason))
	}
	_, err := io.WriteString(out, b.String())
	return err
}

// inMarkdown keeps names and messages text.
var inMarkdown = strings.NewReplacer(
	`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "[", `\[`, "<", "&lt;", "&", "&amp;", "|", `\|`)

// fenced writes text as a code block. The fence is longer than any fence within the text.
func fenced(b *strings.Builder, text string) {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	fmt.Fprintf(b, "%s\n%s\n%s\n", fence, strings.TrimRight(text, "\n"), fence)
}

// Annotations writes a GitHub workflow command for every failure. GitHub shows it beside the code.
func Annotations(out io.Writer, r Result) {
	for _, problem := range r.Problems {
		campaign.AnnotateProblem(out, "the search is incomplete", problem)
	}
	var c campaign.Result
	for _, f := range r.Findings {
		if f.Accepted != "" {
			continue
		}
		c.Scenarios = append(c.Scenarios, campaign.Scenario{
			Report: explore.Report{Scenario: f.Package + "." + f.Test},
			Failures: []campaign.Failure{{
				Cause: explore.Failure{Key: f.Key, Message: f.Message}, File: f.File, Replay: f.Replay,
			}},
		})
	}
	campaign.Annotations(out, c)
}
