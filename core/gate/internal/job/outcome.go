package job

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/protocol"
)

// endOfWorkflow returns how a workflow ended, from its shares, its parts in the datacenters. over means that time is
// up: the job's deadline has passed, or the wait after the first datacenter's result.
func endOfWorkflow(shares []share, over bool) (end protocol.EndState, decided bool) {
	// A share is whole when its result and all its entries have arrived. A whole share is cut if its datacenter has
	// stopped the load before the end of the plan, and otherwise uncut.
	finished, uncut, cut, failed := 0, 0, 0, 0
	for _, x := range pointers(shares) {
		if x.whyRefused != "" || x.whole {
			finished++
		}
		switch {
		case x.isCut():
			cut++
		case x.whole:
			uncut++
			if x.result.State == protocol.EndFailed || x.result.State == protocol.EndLost {
				failed++ // no worker ran the share to its end
			}
		}
	}
	switch {
	case finished < len(shares) && !over:
		return protocol.EndUnknown, false
	case uncut == 0, failed == uncut && (finished < len(shares) || cut > 0):
		return protocol.EndLost, true // the datacenters that had load to run did not finish it in time
	case failed == uncut:
		return protocol.EndFailed, true
	case uncut < len(shares) || failed > 0:
		return protocol.EndStopped, true
	}
	return protocol.EndCompleted, true
}

// workflowStateOf returns the workflow state that corresponds to an EndState.
func workflowStateOf(end protocol.EndState) protocol.WorkflowState {
	switch end {
	case protocol.EndCompleted:
		return protocol.WorkflowCompleted
	case protocol.EndStopped:
		return protocol.WorkflowPartial
	case protocol.EndSkipped:
		return protocol.WorkflowSkipped
	case protocol.EndCancelled:
		return protocol.WorkflowCancelled
	}
	return protocol.WorkflowFailed
}

// jobStateOf returns a job's terminal state, from the ends of all its workflows.
func jobStateOf(workflows []workflow) protocol.JobState {
	ends, late := map[protocol.EndState]int{}, false
	for _, w := range pointers(workflows) {
		ends[w.end]++
		late = late || w.timedOut
	}
	switch {
	case ends[protocol.EndCompleted] == len(workflows):
		return protocol.JobCompleted
	case ends[protocol.EndCompleted]+ends[protocol.EndStopped] > 0:
		return protocol.JobPartial
	case late && ends[protocol.EndFailed] == 0:
		return protocol.JobTimeout
	}
	return protocol.JobFailed
}

// reason returns why the job did not complete everywhere, or that a datacenter lost a part of its load. A share or a
// workflow is opened once it has an attempt.
func (j *Job) reason() string {
	var reasons []string
	for _, w := range j.all() {
		why := colonPrefixed(w.message)
		if j.stage == Stopping {
			why = "" // Job.end states the reason for the stop once, before all other reasons
		}
		first := len(reasons)
		var idle, waiting []string // datacenters that had not started, or not finished, w when it was decided
		for _, x := range w.all() {
			switch {
			case x.whyRefused != "":
				reasons = append(reasons, x.whyRefused)
			case x.whole:
				reasons = append(reasons, j.shortfall(x))
			case w.timedOut && x.isOpened():
				waiting = append(waiting, x.datacenter)
			case w.timedOut:
				idle = append(idle, x.datacenter)
			}
		}
		if len(idle) > 0 {
			reasons = append(reasons, w.spec.Name+" did not start in datacenter "+strings.Join(idle, ", ")+why)
		}
		if len(waiting) > 0 {
			reasons = append(reasons, w.spec.Name+" did not finish in datacenter "+strings.Join(waiting, ", ")+why)
		}
		if w.end == protocol.EndSkipped || w.end == protocol.EndFailed && !w.isOpened() && w.message != "" {
			reasons = append(reasons, w.spec.Name+" did not start"+colonPrefixed(w.message))
		}
		isExplained := j.stage == Stopping || strings.Join(reasons[first:], "") != ""
		if w.timedOut && w.end != protocol.EndCompleted && !isExplained {
			reasons = append(reasons, w.spec.Name+" was given up before its results arrived"+why)
		}
	}
	return joinReasons(reasons...)
}

// shortfall returns why a datacenter did not run all of its share, or "" when it did.
func (j *Job) shortfall(x *share) string {
	var what string
	switch {
	case x.result.State == protocol.EndFailed:
		what = "failed"
	case x.isCut() && j.stage != Stopping:
		what = "stopped before the end of its plan"
	case x.result.State == protocol.EndLost:
		what = "lost all workers that ran it"
	case x.result.State == protocol.EndStopped && j.stage != Stopping:
		what = "lost workers"
	default:
		return ""
	}
	return fmt.Sprintf("%s: datacenter %s %s%s", x.spec.Name, x.datacenter, what, colonPrefixed(x.result.Error))
}

// joinReasons joins the reasons that are not empty.
func joinReasons(reasons ...string) string {
	return strings.Join(slices.DeleteFunc(reasons, func(s string) bool { return s == "" }), "; ")
}

func colonPrefixed(why string) string {
	if why == "" {
		return ""
	}
	return ": " + why
}
