package campaign

import (
	"fmt"
	"io"
	"strings"

	"github.com/windtunnel/windtunnel/internal/junit"
)

// JUnit writes one test case per scenario that passed, and one per cause of failure, because readers expect at most
// one failure in a case.
func JUnit(out io.Writer, r Result) error {
	s := junit.Suite{
		Name: "windtunnel sim", Time: fmt.Sprintf("%.3f", r.Took.Seconds()),
		Properties: []junit.Property{
			{Name: "base seed", Value: fmt.Sprint(r.Base)}, {Name: "strategy", Value: r.Strategy},
		},
	}
	for _, scenario := range r.Scenarios {
		s.Cases = append(s.Cases, cases(scenario)...)
	}
	for _, err := range r.Unreadable {
		s.Cases = append(s.Cases, junit.Case{Class: class, Name: "kept failures", Error: &junit.Problem{
			Message: "a failure file could not be replayed", Kind: "unreadable", Text: err.Error(),
		}})
	}
	return junit.Write(out, s)
}

const class = "windtunnel.sim"

func cases(s Scenario) []junit.Case {
	var all []junit.Case
	if s.Diverged != nil {
		all = append(all, junit.Case{Class: class, Name: s.Scenario + ": determinism", Error: &junit.Problem{
			Message: "not deterministic", Kind: "divergence", Text: s.Diverged.Error(),
		}})
	}
	if len(s.Unknown) > 0 {
		all = append(all, junit.Case{Class: class, Name: s.Scenario + ": histories", Error: &junit.Problem{
			Message: "a history took too long to check", Kind: "undecided", Text: strings.Join(s.Unknown, "\n"),
		}})
	}
	for _, f := range s.Failures {
		all = append(all, junit.Case{Class: class, Name: s.Scenario + ": " + f.Cause.Key, Failure: &junit.Problem{
			Message: f.Cause.Message, Kind: f.Cause.Key, Text: f.Story,
		}})
	}
	if len(all) == 0 {
		all = append(all, junit.Case{Class: class, Name: s.Scenario, Out: fmt.Sprintf("%d runs", s.Runs)})
	}
	return all
}
