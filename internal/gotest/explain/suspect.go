package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/narrative"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Suspect says whose bug a failure probably is. It orders and labels reports, and never changes a verdict.
type Suspect struct {
	// In is narrative.Product, narrative.Test for a test or its mocks, or empty if there is no evidence.
	In       narrative.Origin `json:"likely_in,omitempty"`
	Evidence string           `json:"evidence,omitempty"`
}

// String returns the line of a report.
func (s Suspect) String() string {
	if s.In == "" {
		return "a bug of the product or of the test: " + s.Evidence
	}
	return fmt.Sprintf("likely a bug of the %s: %s", s.In, s.Evidence)
}

// Rank is lower for the failures that reports list first.
func (s Suspect) Rank() int {
	return slices.Index([]narrative.Origin{narrative.Product, "", narrative.Test}, s.In)
}

func product(format string, args ...any) Suspect {
	return Suspect{narrative.Product, fmt.Sprintf(format, args...)}
}

func test(format string, args ...any) Suspect {
	return Suspect{narrative.Test, fmt.Sprintf(format, args...)}
}

// Suspect weighs the evidence: how the failure shows, and then who races with whom. That a delay is at a line of the
// product says little, because most of a test's time is spent there.
func (f Finding) Suspect() Suspect {
	return cmp.Or(f.suspectBySymptom(), f.suspectByRace())
}

func (f Finding) suspectBySymptom() Suspect {
	file, _, located := findings.Position(&explore.Failure{Key: f.Key})
	inProduct := located && !gotest.IsTestFile(file)
	stuckInProduct := func(s narrative.Step) bool { return s.Mark == narrative.Stuck && s.Origin == narrative.Product }
	mock := slices.IndexFunc(f.Steps, func(s narrative.Step) bool {
		return s.Mark == narrative.Stuck && s.InMock && strings.HasSuffix(f.Key, " "+s.Place.String())
	})
	switch {
	case f.Kind == TestRace:
		return test("the race detector reports an access in a test file")
	case f.Kind == Race:
		return product("the race detector reports an access in it")
	case f.Program != nil:
		return product("the test only calls its methods")
	case f.Statements != nil && f.Statements.Anomaly != "":
		return product("its statements form an anomaly")
	case f.Title != "":
		return product("the test only sends requests to it")
	case f.Kind == Timing && len(f.Machines) == 0:
		return test("it fails only if a sleep or a timeout ends during the delay")
	case f.Kind == Crash && inProduct:
		return product("it crashes outside of the test's code")
	case f.EndedNode != "":
		return product("the program of node %s has ended", f.EndedNode)
	case len(f.Machines) > 0:
		return product("it does not withstand what goes wrong on its machines")
	case f.Kind == Broken:
		return product("an assertion or an invariant does not hold")
	case mock >= 0:
		return test("its own %s, which the product calls, never returns", f.short(f.Steps[mock].Function))
	case f.Kind == Leak && inProduct:
		return product("one of its goroutines never ends")
	case f.Kind == Deadlock && inProduct && (len(f.Steps) == 0 || slices.ContainsFunc(f.Steps, stuckInProduct)):
		return product("a call into it never returns")
	}
	return Suspect{}
}

func (f Finding) suspectByRace() Suspect {
	var delayed []int
	for i, s := range f.Steps {
		if s.Mark == narrative.Delayed {
			delayed = append(delayed, i)
		}
	}
	switch {
	case len(f.Delays) > narrative.MaxDelays || len(f.Delays) > 2 && f.Remark != "":
		return Suspect{Evidence: "the failure is not shrunk"}
	case len(delayed) == 0 && len(f.PassesWith) > 0 && f.PassesWith[0].Origin == narrative.Test:
		return test("it passes if its own code waits a little")
	case len(delayed) == 0 && len(f.PassesWith) > 0:
		return Suspect{Evidence: "it passes if " + f.short(f.PassesWith[0].Function) + " comes later"}
	case len(delayed) == 0 && len(f.ShortReads) > 0 && f.ShortReads[0].File != "":
		if gotest.IsTestFile(f.ShortReads[0].File) {
			return test("it expects a whole message from one read")
		}
		return product("it expects a whole message from one read")
	case len(delayed) == 0 && len(f.Neighbors) > 0:
		return test("it passes alone, and no delay is needed beside other tests")
	case len(delayed) == 0:
		return Suspect{Evidence: "no race is known"}
	}
	var suspects []Suspect
	for _, i := range delayed {
		suspects = append(suspects, f.suspectOfDelay(f.Steps[i], f.Steps[i+1:]))
	}
	return slices.MinFunc(suspects, func(a, b Suspect) int { return a.Rank() - b.Rank() })
}

// suspectOfDelay judges one delay by the steps that follow it.
func (f Finding) suspectOfDelay(delay narrative.Step, later []narrative.Step) Suspect {
	function := f.short(delay.Function)
	continues := slices.ContainsFunc(later, func(s narrative.Step) bool { return s.Goroutine == delay.Goroutine })
	fails := slices.ContainsFunc(later, func(s narrative.Step) bool { return s.Mark == narrative.Fails })
	rival := slices.IndexFunc(later, func(s narrative.Step) bool {
		return s.Essential && s.Mark == narrative.Overtakes && s.Origin != narrative.Test && !gotest.IsTestFile(s.File)
	})
	byTest := slices.ContainsFunc(later, func(s narrative.Step) bool { return s.Mark == narrative.Overtakes })
	switch {
	case delay.BetweenCalls && delay.Origin == narrative.Test:
		return test("the delay is in its own code, not in the product")
	case delay.BetweenCalls && gotest.IsTestFile(delay.File):
		return test("the delay is between its calls, whose order it assumes")
	case delay.BetweenCalls:
		return test("%s is not interrupted; only the order of calls changes", function)
	case delay.Interrupted != "" && rival >= 0:
		return product("%s runs between two steps of %s", f.short(later[rival].Function), delay.Interrupted)
	case delay.Interrupted != "":
		return product("another goroutine sees %s half done", delay.Interrupted)
	case fails && !continues:
		return test("it checks without waiting for %s", function)
	case rival >= 0:
		return product("%s overtakes %s, both in the product", f.short(later[rival].Function), function)
	case byTest:
		return test("its own code overtakes %s", function)
	}
	return Suspect{Evidence: "nothing is seen to overtake " + function + "; try --race"}
}

// short returns the name of a function or goroutine for a line of the finding.
func (f Finding) short(name string) string {
	return cmp.Or(strings.TrimSpace(narrative.ShortName(name, f.Test)), "a goroutine")
}
