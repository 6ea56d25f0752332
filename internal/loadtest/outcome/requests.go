package outcome

import (
	"cmp"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// sumOf returns the totals of a whole job in requests. For a workflow with iterations, it counts the requests that the
// iterations have sent. An iteration that did not start counts as one request, because its real number is unknown.
func sumOf(r *protocol.JobResult) stats.Line {
	sum := r.Books.Sum
	if r.HasIterations() {
		sum.Applied = r.InRequests().Counts
		sum.Planned = sum.Applied.Planned() + sum.WorkerLost + sum.NotRun + sum.Unknown + sum.Missing
	}
	return sum
}

// workflowsOf returns the result of a workflow, if it has one; "" stands for all workflows.
func workflowsOf(r *protocol.JobResult, workflow string) (all []*protocol.WorkflowResult) {
	for i := range r.Workflows {
		if workflow == "" || r.Workflows[i].Workflow == workflow {
			all = append(all, &r.Workflows[i])
		}
	}
	return all
}

// resultOf returns the result of the workflow with a name, or nil.
func (e *Ending) resultOf(name string) *protocol.WorkflowResult {
	return cmp.Or(workflowsOf(e.Result, name)...)
}

// plannedOf returns how many arrivals of a workflow a result accounts for. known is false until the job has ended.
func plannedOf(r *protocol.JobResult, workflow string) (n uint64, known bool) {
	for i := range r.Books.Lines {
		if line := &r.Books.Lines[i]; line.Workflow == workflow {
			n, known = n+line.Planned, true
		}
	}
	return n, known
}

// iterations is what is known of the arrivals that are iterations.
type iterations struct {
	counts  stats.Counts
	planned uint64
	takes   stats.Sketch // from the planned start
	active  stats.Sketch // without pauses, from the first request
}

// iterationsOf returns the iterations of a workflow, or of all; ok is false if there are none.
func iterationsOf(r *protocol.JobResult, workflow string) (sum iterations, ok bool) {
	for _, w := range workflowsOf(r, workflow) {
		if !w.HasIterations() {
			continue
		}
		ok = true
		sum.counts, _ = sum.counts.Add(w.Totals) // cannot overflow: the gate has made the same sum
		sum.takes.Merge(&w.Latency)
		if w.Requests != nil {
			sum.active.Merge(&w.Requests.Active)
		}
		planned, _ := plannedOf(r, w.Workflow)
		sum.planned += max(planned, w.Totals.Planned())
	}
	return sum, ok
}
