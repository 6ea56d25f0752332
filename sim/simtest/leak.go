package simtest

import (
	"bytes"
	"fmt"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/sim/check"
)

// leaks describes the goroutines that were left behind by the runs of a finding, the result of a scenario's search. It
// ignores a blocked run (one in which a task waits outside the simulator's control), which is a failure by itself and
// leaves goroutines that cannot be ended.
func (f finding) leaks() []string {
	for _, found := range f.report.Found {
		if found.Outcome.Failure.Blocked {
			return nil
		}
	}
	if left := describeLeak(f.report.Scenario); left != "" {
		return []string{left}
	}
	return nil
}

// describeLeak describes the goroutines that the runs of a scenario left behind. It is empty if there are none. The
// goroutines of a run carry the name of its scenario as a profiler label, and goroutines that they start inherit it, so
// unrelated goroutines are not included.
//
// Goroutines that are about to end have one second to do so.
func describeLeak(scenario string) string {
	const patience = 100
	for range patience {
		if len(scenarioStacks(scenario)) == 0 {
			return ""
		}
		time.Sleep(10 * time.Millisecond)
	}
	left := scenarioStacks(scenario)
	if len(left) == 0 {
		return ""
	}
	return fmt.Sprintf("runs of %s left goroutines behind:\n%s\n", scenario, strings.Join(left, "\n"))
}

// scenarioStacks returns the stacks of a scenario's goroutines, from the text of the profile, whose records are
// separated by empty lines.
func scenarioStacks(scenario string) []string {
	var profile bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&profile, 1); err != nil {
		return []string{err.Error()}
	}
	var found []string
	for record := range strings.SplitSeq(profile.String(), "\n\n") {
		if strings.Contains(record, fmt.Sprintf("%q:%q", check.LabelScenario, scenario)) {
			found = append(found, strings.TrimSpace(record))
		}
	}
	return found
}
