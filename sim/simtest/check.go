package simtest

import (
	"fmt"
	"os"
	"testing"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Check runs body with a hundred seeds and fails t if a run fails. Use CheckWith for other settings.
func Check(t *testing.T, body func(r *check.Run)) {
	t.Helper()
	CheckWith(t, Options{}, body)
}

// CheckWith is like Check, with options. It returns the report of the campaign, and logs it: the states
// reached, the faults injected and those that took effect, and the rare branches taken. The report is
// incomplete after a failure or a replay, and in a process that reruns seeds for another one.
func CheckWith(t *testing.T, o Options, body func(r *check.Run)) explore.Report {
	t.Helper()
	whole := !o.withDefaults(t).narrowed()
	o, err := o.resolve(t)
	if err != nil {
		t.Fatal(err)
	}
	scenario := check.Scenario(o.Scenario, body)
	if request, is := rerunRequest(t); is {
		serve(t, request, scenario)
		return explore.Report{Scenario: scenario.Name}
	}
	s := suite{
		options: o, whole: whole, scenarios: []explore.Scenario{scenario}, bodies: []func(*check.Run){body},
		demands: []explore.Demands{demandsOf(o.Sometimes, o.Faults)},
	}
	if *simFlags.doctor {
		s.diagnose(t, t.Name(), Scenario{Name: o.Scenario, Body: body})
		return explore.Report{Scenario: scenario.Name}
	}
	if *simFlags.replay != "" {
		s.replay(t)
		return explore.Report{Scenario: scenario.Name}
	}
	findings := s.search(t)
	s.logDemands(t, findings)
	findings[0].reportTo(t)
	return findings[0].report
}

// suite is the common part of Check and Budget: scenarios, and how to run them.
type suite struct {
	options   Options
	whole     bool // nothing was left out, so unmet demands are failures
	scenarios []explore.Scenario
	bodies    []func(*check.Run) // of the scenarios; nil: a replay cannot stop in the middle
	demands   []explore.Demands  // of each scenario
	tests     []string           // the name of each scenario's test; nil: the calling test
	pipeline  *findings.Pipeline
}

// finding is a suite's result for one scenario: a report, and what is wrong, as text.
type finding struct {
	report   explore.Report
	failures []string
	keptKey  string // key of a kept failure that has returned

	shrinking reportShrinking
}

// reportTo reports what is wrong, under the name of the test.
func (f finding) reportTo(t *testing.T) {
	t.Helper()
	if marks := f.report.DescribeWatermarks(); marks != "" {
		t.Log("highest: " + marks)
	}
	if g := f.report.Guidance; g != nil {
		t.Log("guided: " + g.Describe())
	}
	for _, text := range f.failures {
		fmt.Fprint(t.Output(), text)
		t.Fail()
	}
	if t.Failed() || testing.Verbose() {
		hint(t)
	}
}

// search replays the kept failures of every scenario, and then searches the scenarios in which none has
// returned.
func (s suite) search(t *testing.T) []finding {
	t.Helper()
	s.pipeline = s.newPipeline(t.Name())
	findings := make([]finding, len(s.scenarios))
	var searched []int
	for i, scenario := range s.scenarios {
		findings[i] = s.replayKept(t, scenario)
		if len(findings[i].failures) == 0 {
			searched = append(searched, i)
		}
	}
	s.campaign(t, searched, findings)
	for i, scenario := range s.scenarios {
		if len(findings[i].failures) == 0 && s.options.Elsewhere > 0 {
			findings[i].failures = s.compareProcesses(t, i, scenario)
		}
		findings[i].failures = append(findings[i].failures, findings[i].leaks()...)
		if err := appendReport(findings[i]); err != nil {
			t.Error(err)
		}
	}
	return findings
}

// campaign searches some of the scenarios in one campaign.
func (s suite) campaign(t *testing.T, searched []int, findings []finding) {
	t.Helper()
	if len(searched) == 0 {
		return
	}
	o := s.options
	strategy, err := o.strategy()
	if err != nil {
		t.Fatal(err)
	}
	c := explore.Campaign{
		Strategy: strategy, Base: o.Base, Seeds: o.Seeds, For: o.For, AtLeast: o.AtLeast,
		Parallel: o.Parallel, TwinEvery: o.TwinEvery,
	}
	for _, i := range searched {
		c.Scenarios = append(c.Scenarios, announceSlow(s.scenarios[i], slowRun, os.Stderr))
	}
	ctx, cancel := searchContext(t)
	defer cancel()
	reports, err := s.pipeline.Search(ctx, c, nil)
	if err != nil {
		t.Fatal(err)
	}
	for n, i := range searched {
		findings[i].report = reports[n]
		findings[i].failures, findings[i].shrinking = s.failuresOf(t, i, reports[n])
		findings[i].failures = append(findings[i].failures, s.confirmElsewhere(t, i, strategy, reports[n])...)
		if len(findings[i].failures) == 0 {
			findings[i].failures = cutShort(ctx, reports[n].Runs, max(o.Seeds, o.AtLeast))
		}
	}
	if s.whole {
		s.requireDemands(t, strategy, findings)
		s.requireRare(t, strategy, findings)
	}
	for _, i := range searched {
		s.requireJudged(&findings[i])
	}
}

// requireJudged fails an otherwise successful scenario if some of its histories were not judged in time.
func (s suite) requireJudged(f *finding) {
	if len(f.failures) > 0 || s.options.AllowUnjudged {
		return
	}
	for _, unjudged := range f.report.Unjudged {
		f.failures = append(f.failures, fmt.Sprintf("the history %v: %s; or set AllowUnjudged\n",
			unjudged, explore.UnjudgedAdvice))
	}
}

func (s suite) test(t *testing.T, i int) string {
	if s.tests == nil {
		return t.Name()
	}
	return s.tests[i]
}
