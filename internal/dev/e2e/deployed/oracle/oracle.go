package oracle

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/internal/dev/e2e/deployed/plan"
)

// Patience is how many seconds the command `windtunnel run` may take. It allows for the longest load and its deadline,
// three outages, and a wait for workers.
const Patience = 900

// Evidence is what the user and the target have seen of one load test. All times are in seconds since the command was
// started.
type Evidence struct {
	Plan   plan.Plan
	Log    []Request    // the requests that the target has received
	Done   []Done       // what the user has done
	Faults []plan.Fault // the faults that have begun, with their real durations

	Code        int     // exit code of `run`; -1 if a signal has ended it
	Ended       float64 // when `run` has exited
	Result      []byte  // results.json; nil if there is none
	CompareCode int     // exit code of `compare`, with Plan.Compare
}

// Request is a line of the target's log. A request with retries or redirects has several lines, which the judge joins.
type Request struct {
	At, Took                  float64
	Workflow, Step, Iteration string
	Node                      string        // the node that has sent the request
	Target                    plan.Behavior // how the target has handled the request

	check plan.Check // the check of the request's workflow
}

// Done is an action of the user with its outcome.
type Done struct {
	plan.Action
	Ended float64
	Code  int
}

// Finding is a broken rule.
type Finding struct{ Rule, Detail string }

// result has the fields of results.json that the rules read.
type result struct {
	State                                               string
	Complete                                            bool
	ExitCode                                            int `json:"exit_code"`
	Planned, Requests, OK, Failed, Unknown, Interrupted int
	Throughput                                          float64
	Lost                                                []struct{ Worker string }
	Changes                                             []struct{ Action string }
	Thresholds                                          []line
	Reconciliation                                      []struct {
		RefusedSent   int `json:"refused_sent"`
		UnknownAtMost int `json:"unknown_at_most"`
		Missing       int
	}
	HighestRate struct {
		Rate, Low float64
		Limit     string
	} `json:"highest_rate"`
}

// line is a threshold in results.json.
type line struct {
	Name               string
	Crossed, Undecided bool
}

// judge checks the evidence of one run against the rules, and collects the violations.
type judge struct {
	Evidence           // its Log has one line for each request
	rawLog   []Request // the log as the target has written it
	result   result
	findings []Finding
}

// Judge returns the rules that a run has broken.
func Judge(e Evidence) []Finding {
	j := &judge{Evidence: e, rawLog: e.Log}
	if e.Result != nil {
		err := json.Unmarshal(e.Result, &j.result)
		j.check("results.json is JSON", err == nil, "%v", err)
	}
	j.checkEnd()
	if e.Plan.FindRate { // The result covers one step of the rate search, but the log covers all steps.
		j.checkHighestRate()
		return j.findings
	}
	j.addRefused()
	j.mergeRetries()
	for _, check := range []func(){
		j.checkCounts, j.checkThroughput, j.checkPass, j.checkFailure, j.checkThresholdLines, j.checkComparison,
		j.checkPace, j.checkOutage, j.checkRecovery, j.checkStop, j.checkAbort, j.checkChanges, j.checkOrder,
	} {
		check()
	}
	return j.findings
}

// check records the first violation of a rule.
func (j *judge) check(rule string, holds bool, format string, args ...any) {
	if !holds && !slices.ContainsFunc(j.findings, func(f Finding) bool { return f.Rule == rule }) {
		j.findings = append(j.findings, Finding{rule, fmt.Sprintf(format, args...)})
	}
}

// addRefused adds to the log of a crashed target the requests that were due after the crash.
func (j *judge) addRefused() {
	crash, crashes := j.Plan.Crash()
	if !crashes || len(j.Log) == 0 {
		return
	}
	w, first := j.Plan.Workflows[0], j.Log[0]
	j.Log = slices.Clip(j.Log)
	for n := len(j.Log); n < int(float64(w.Rate)*w.Lasts); n++ {
		if after := float64(n) / float64(w.Rate); after > crash.From-1 {
			refused := first
			refused.At, refused.Iteration, refused.Target = first.At+after, fmt.Sprint("refused ", n), plan.Crashes
			j.Log = append(j.Log, refused)
		}
	}
}

func (j *judge) count(which func(Request) bool) (n int) {
	for _, r := range j.Log {
		if which(r) {
			n++
		}
	}
	return n
}

// iterations returns how many iterations of a workflow have begun between two times.
func (j *judge) iterations(workflow int, from, until float64) int {
	return j.count(func(r Request) bool { return r.Step == plan.NameOf(workflow)+"1" && r.At >= from && r.At < until })
}

// firstAction returns the first action with one of the verbs that the user has taken while the command ran.
func (j *judge) firstAction(verbs ...plan.Verb) (_ Done, found bool) {
	for _, d := range j.Done {
		if slices.Contains(verbs, d.Do) && d.At < j.Ended {
			return d, true
		}
	}
	return Done{}, false
}

// firstStop returns the first action by which the user has stopped the load test.
func (j *judge) firstStop() (_ Done, found bool) {
	return j.firstAction(plan.Interrupt, plan.Terminate, plan.Cancel)
}

// isLoadChanged reports whether the user has paused the load or changed its rate.
func (j *judge) isLoadChanged() bool {
	_, found := j.firstAction(plan.Pause, plan.SetRate)
	return found
}

func (j *judge) hasEnded() bool {
	return slices.Contains([]string{"COMPLETED", "PARTIAL", "FAILED", "TIMEOUT", "CANCELLED"}, j.result.State)
}

// recoveredBy returns the time by which the nodes must have reconnected after a fault.
func recoveredBy(f plan.Fault) float64 {
	switch f.Kind {
	case plan.SlowDisk: // its last operation may just have begun
		return f.End() + max(f.Lasts, 6)
	case plan.BlackHole:
		return f.End() + 12
	default:
		return f.End() + 6
	}
}

// outages returns the faults, except for wrong clocks and the given kinds.
func (j *judge) outages(except ...plan.FaultKind) []plan.Fault {
	return slices.DeleteFunc(slices.Clone(j.Faults), func(f plan.Fault) bool {
		return f.Kind == plan.Clock || slices.Contains(except, f.Kind)
	})
}

// isDisturbed reports whether an outage overlaps a period. It ignores the given kinds of faults.
func (j *judge) isDisturbed(from, until float64, except ...plan.FaultKind) bool {
	return slices.ContainsFunc(j.outages(except...), func(f plan.Fault) bool {
		return f.At <= until && recoveredBy(f) >= from
	})
}

// sendsLoad reports whether the node that a fault has hit is a load generator.
func (j *judge) sendsLoad(f plan.Fault) bool {
	return j.Plan.Local || plan.RoleOf(f.Node) == plan.Worker // with Local, the command sends the load itself
}

// hasStalled reports whether a load generator has stood still, so that its requests may have timed out.
func (j *judge) hasStalled() bool {
	return slices.ContainsFunc(j.Faults, func(f plan.Fault) bool { return f.Kind == plan.Stall && j.sendsLoad(f) })
}

// hasConnectionLimit reports whether requests may wait for a connection, which the target does not see.
func (j *judge) hasConnectionLimit() bool {
	return j.Plan.Has(func(w plan.Workflow) bool { return w.Connections > 0 })
}
