package invariant

import (
	"fmt"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// The operations in the history of one idempotency key. submit returns a job's id, getStatus and getListed return its
// state, and cancel returns a protocol.Cancelling; each of them may return notFound instead. move and forget are the
// gate's own actions: it changes a job's state, or forgets the job. They return nothing.
type (
	submit    struct{}
	getStatus struct{ job string }
	getListed struct{ job string }
	cancel    struct{ job string }
	move      struct {
		job string
		to  protocol.JobState
	}
	forget struct{ job string }

	notFound struct{}
)

func (submit) String() string      { return "submit" }
func (a getStatus) String() string { return "ask for " + a.job }
func (a getListed) String() string { return "list " + a.job }
func (c cancel) String() string    { return "cancel " + c.job }
func (m move) String() string      { return fmt.Sprintf("%s becomes %v", m.job, m.to) }
func (f forget) String() string    { return "forget " + f.job }
func (notFound) String() string    { return "no such job" }

// registered is the model's state: the job that the key names.
type registered struct {
	job       string // "?" if it was submitted, but its id is unknown
	state     protocol.JobState
	cancelled bool
	forgotten bool
	earlier   string // ids of jobs that the key named before, each followed by a space
}

func (r registered) String() string {
	if r.job == "" {
		return "no job"
	}
	text := fmt.Sprintf("job %s, %v", r.job, r.state)
	if r.cancelled {
		text += ", its cancel accepted"
	}
	if r.forgotten {
		text += ", forgotten"
	}
	return text
}

// registryModel is the model of a key and its job. The job is submitted once, its state only advances, and it
// ends once. A cancel is accepted as long as the job has not ended, and then the job can only end CANCELLED.
func registryModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return registered{} },
		Step: func(state, input, output any) (bool, any) {
			r := state.(registered)
			_, lost := output.(check.NoAnswer)
			legal := false
			switch in := input.(type) {
			case submit:
				legal = r.submit(output, lost)
			case getStatus:
				legal = lost || r.getStatus(in, output)
			case getListed:
				legal = lost || r.getListed(in, output)
			case cancel:
				legal = r.cancel(in, output, lost)
			case move:
				legal = r.move(in)
			case forget:
				legal, r.forgotten = r.is(in.job), true
			}
			return legal, r
		},
	}
}

// is reports whether the key names job. If the id of the key's job is unknown, job is taken to be that id.
func (r *registered) is(job string) bool {
	if r.job == "?" && !r.was(job) {
		r.job = job
	}
	return r.job == job && job != ""
}

// was reports whether the key named job before its present job.
func (r *registered) was(job string) bool { return strings.Contains(r.earlier, job+" ") }

// replace makes the key name a new job.
func (r *registered) replace(job string) {
	earlier := r.earlier
	if r.job != "" {
		earlier += r.job + " "
	}
	*r = registered{job: job, state: protocol.JobSubmitted, earlier: earlier}
}

// submit applies a submission, and reports whether its output is legal. lost says that no response arrived. The methods
// for the other operations work in the same way.
func (r *registered) submit(output any, lost bool) bool {
	job, taken := output.(string)
	switch {
	case lost && (r.job == "" || r.forgotten):
		r.replace("?")
		return true
	case lost:
		return true // the key was known
	case !taken:
		return r.forgotten
	case r.job == "" || r.forgotten && job != r.job && !r.was(job):
		r.replace(job)
		return true
	}
	return !r.forgotten && r.is(job)
}

func (r *registered) getStatus(in getStatus, output any) bool {
	state, known := output.(protocol.JobState)
	if !known {
		return r.gone(in.job)
	}
	return r.is(in.job) && !r.forgotten && r.seen(state)
}

// getListed reports whether a list of jobs may show this state of a job. The list has every job whose id a client has
// received, and is at least as recent as any earlier response. It may show a state that is not yet in the ledger, and
// that a crash of the gate undoes. So it must not constrain later responses, and the receiver is a copy.
func (r registered) getListed(in getListed, output any) bool {
	return r.getStatus(getStatus(in), output)
}

func (r *registered) cancel(in cancel, output any, lost bool) bool {
	if lost {
		r.cancelled = r.cancelled || r.is(in.job) && !r.state.Terminal()
		return true
	}
	answer, known := output.(protocol.Cancelling)
	switch {
	case !known:
		return r.gone(in.job)
	case !r.is(in.job) || r.forgotten:
		return false
	case !answer.Accepted:
		late := answer.State.Terminal() && answer.State != protocol.JobCancelled
		return late && !r.cancelled && r.seen(answer.State)
	}
	r.cancelled = true
	return !r.state.Terminal() || r.state == protocol.JobCancelled
}

func (r *registered) move(in move) bool {
	if !r.is(in.job) || r.forgotten || r.state.Terminal() && r.state != in.to {
		return false
	}
	r.state = in.to
	return !r.cancelled || !in.to.Terminal() || in.to == protocol.JobCancelled
}

// seen reports whether a client may get this state, which must be the current state or a later state. It advances the
// model to that state.
func (r *registered) seen(state protocol.JobState) bool {
	if r.state.Terminal() && r.state != state || rank(state) < rank(r.state) {
		return false
	}
	r.state = state
	return !r.cancelled || !state.Terminal() || state == protocol.JobCancelled
}

// gone reports whether a job may be unknown to the gate.
func (r *registered) gone(job string) bool {
	return r.job != job && r.job != "?" || r.forgotten || r.was(job)
}

// rank orders states. A job moves between QUEUED and DISPATCHING in both directions, and otherwise only up.
func rank(s protocol.JobState) int {
	switch {
	case s.Terminal():
		return 5
	case s >= protocol.JobRunning:
		return int(s)
	case s >= protocol.JobQueued:
		return 1
	}
	return 0
}
