package model

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
)

// rightsOf returns what a client may do now. The scenario gives the same policy to the gate and to the model. A client
// belongs to a team (Rights.Group). A call has changedTeam set if its client has changed teams since the call began;
// the rights that applied are then uncertain, so this file does not judge it.
func (m *Model) rightsOf(client string) gateconfig.Rights {
	switch {
	case !m.shape.Certificates:
		return gateconfig.Rights{MaxPriority: highestPriority, Jobs: uint32(m.gate.ActiveJobs)}
	case m.gate.Policy != nil:
		return m.gate.Policy.Rights(client)
	}
	return gateconfig.Rights{
		Group: client, MaxPriority: highestPriority, Jobs: m.gate.ClientJobs, Rate: m.gate.ClientRate,
	}
}

// mayUse reports whether the client of a call may do something with a job. needed is the least gate.Config.SharedJobs
// at which clients may do that with the jobs of others.
func (m *Model) mayUse(c *call, j *job, needed gateconfig.Sharing) bool {
	return m.mayAccess(c, j.submitted.by.name, j.submitted.rights.Group, needed)
}

// mayAccess is like mayUse, for a job of the given owner and team. Operators (Rights.All) may use every job.
func (m *Model) mayAccess(c *call, owner, team string, needed gateconfig.Sharing) bool {
	return !m.shape.Certificates || c.by.name == owner || m.gate.SharedJobs >= needed || c.rights.All ||
		m.gate.Policy != nil && c.rights.Group == team
}

// checkAccess requires that a client can see, cancel and change a job if and only if it has the right to.
func (j *job) checkAccess() (err error) {
	check := func(what string, c *call, needed gateconfig.Sharing, succeeded, refused bool) {
		if may := j.model.mayUse(c, j, needed); !c.changedTeam && !j.submitted.changedTeam &&
			(succeeded && !may || refused && may) {
			// endEvent is the simulator's step in which the call ended.
			err = earliest(err, c.endEvent.blame(fmt.Errorf(
				"it belongs to %s of %q, and the %s by %s of %q at +%v has the error %s",
				j.submitted.by.name, j.submitted.rights.Group, what, c.by.name, c.rights.Group, c.began,
				fmt.Sprint(c.err))))
		}
	}
	for _, q := range j.queries {
		check("query", &q.call, gateconfig.ShareLook, q.err == nil, errors.Is(q.err, rpc.NotPermitted))
	}
	for _, c := range j.cancels {
		check("cancel", &c.call, gateconfig.ShareCancel, c.err == nil, errors.Is(c.err, rpc.NotPermitted))
	}
	for _, c := range j.changes {
		// checkChange judges the refusal of a new rate.
		refused := errors.Is(c.err, rpc.NotPermitted) && c.request.Action != load.SetRate
		check("change", &c.call, gateconfig.ShareCancel, c.err == nil, refused)
	}
	for _, f := range j.followers {
		f.changedTeam = j.model.rightsOf(f.by.name).Group != f.rights.Group
		check("session", &f.call, gateconfig.ShareLook, len(f.statuses) > 0, false)
	}
	return err
}

// checkSubmissions requires that the gate accepts the submissions that it should, and refuses the others.
func (m *Model) checkSubmissions() (first error) {
	for _, s := range m.submissions {
		if s.changedTeam {
			continue
		}
		if err := s.endEvent.blame(m.checkSubmission(s)); err != nil {
			where := fmt.Sprintf("the submission of %q by %s at +%v", s.key, s.by.name, s.began)
			first = earliest(first, wrap(where, err))
		}
	}
	return first
}

// checkSubmission judges the response to one submission.
func (m *Model) checkSubmission(s *submission) error {
	var earlier []*submission // other submissions with the same key
	for _, other := range m.submissions {
		if other != s && other.key == s.key && other.began <= s.ended {
			earlier = append(earlier, other)
		}
	}
	want := refusal(s)
	switch {
	case want == nil && (errors.Is(s.err, rpc.Invalid) || errors.Is(s.err, rpc.NotPermitted)),
		errors.Is(s.err, rpc.Conflict) && !slices.ContainsFunc(earlier, s.differs):
		return fmt.Errorf("nothing speaks against it, and it is refused: %w", s.err)
	case want != nil && (s.err == nil || m.faults.isFaultFree() && len(earlier) == 0 && !errors.Is(s.err, want)):
		return fmt.Errorf("its error is %s, must be %w", fmt.Sprint(s.err), want)
	case s.err == nil && s.response.Known:
		if len(earlier) == 0 && m.faults.isFaultFree() {
			return fmt.Errorf("its key is new, and is said to be known as job %s", s.response.Job)
		}
		if s.differs(m.byID[s.response.Job].submitted) {
			return fmt.Errorf("it names job %s, which has another specification", s.response.Job)
		}
	case s.err == nil:
		return m.checkBudget(&s.call, &s.rights, m.byID[s.response.Job], highestRate(&s.spec, nil), 1)
	case m.faults.isUndisturbed(&s.call) && errors.Is(s.err, core.ErrIndefinite) &&
		s.began > m.faults.lastManagerJoin && m.faults.netElapsed(s.began, s.ended) > maxLag:
		return fmt.Errorf("nothing has failed, and it gets no response: %w", s.err)
	case m.faults.isUndisturbed(&s.call) && errors.Is(s.err, rpc.Busy) && m.gate.Jobs == gateconfig.Default().Jobs &&
		(!m.shape.Certificates || m.gate.ActiveJobs == gateconfig.Default().ActiveJobs):
		lastTry := call{began: m.faults.before(s.ended, maxLag), ended: s.ended}
		if !m.mayExceed(&lastTry, &s.rights, nil, highestRate(&s.spec, nil), 1) {
			return fmt.Errorf("it is within its budget, and is refused: %w", s.err)
		}
	}
	return nil
}

// refusal returns why a job must be refused, whatever else runs, or nil.
func refusal(s *submission) error {
	spec, r := clone(&s.spec), &s.rights
	switch {
	case !isValid(&spec):
		return rpc.Invalid
	case spec.Priority > r.MaxPriority, r.Check != nil && r.Check(&spec) != nil,
		r.Rate > 0 && highestRate(&spec, nil) > float64(r.Rate),
		r.Datacenters != nil && slices.ContainsFunc(spec.Datacenters, func(name string) bool {
			return !slices.Contains(r.Datacenters, name)
		}):
		return rpc.NotPermitted
	}
	return nil
}

// differs reports whether two submissions have different specifications, apart from how they judge the result.
func (s *submission) differs(from *submission) bool {
	one, other := s.spec, from.spec
	one.Criteria, other.Criteria = "", ""
	return !bytes.Equal(wire.Marshal(&one), wire.Marshal(&other))
}

// highestRate returns the most arrivals a second that a job can have after the given changes, if all of its workflows
// run at once.
func highestRate(spec *protocol.JobSpec, changes []protocol.WorkflowChange) (sum float64) {
	for _, w := range spec.Workflows {
		p := &w.Plan
		if p.Closed {
			sum += float64(usersOf(p)) / p.Pause.Seconds()
			continue
		}
		rate := perSecond(p.Rate)
		for _, s := range p.Stages {
			rate = max(rate, perSecond(load.Rate{Count: max(s.From, s.To), Per: p.Rate.Per}))
		}
		for _, c := range changesOf(changes, w.Name) {
			if c.Action == load.SetRate {
				rate = max(rate, perSecond(c.Rate))
			}
		}
		sum += float64(rate * weightOf(p))
	}
	return sum
}

func perSecond(r load.Rate) float64 { return float64(r.Count) / r.Per.Seconds() }

// rounding is the tolerance for comparing rates. It is below any difference that matters.
const rounding = 1e-6

// checkBudget requires that the rate and the number of new jobs that the gate granted in a call were within the team's
// budget, together with the team's other jobs that certainly had not ended.
func (m *Model) checkBudget(c *call, r *gateconfig.Rights, granted *job, rate float64, jobs uint32) error {
	for _, j := range m.knownJobs() {
		ends, _ := j.endBounds()
		if j != granted && !j.submitted.changedTeam && j.submitted.rights.Group == r.Group &&
			j.submitted.ended < c.began && c.ended < ends {
			rate += highestRate(&j.spec, j.confirmedChanges(c.began))
			jobs += min(jobs, 1)
		}
	}
	if r.Jobs > 0 && jobs > r.Jobs || r.Rate > 0 && rate > float64(r.Rate)+rounding {
		return fmt.Errorf("%s has %d jobs and %.1f arrivals a second with it, and a budget of %d and %d",
			r.Group, jobs, rate, r.Jobs, r.Rate)
	}
	return nil
}

// mayExceed reports whether a refused call may have exceeded the team's budget. Unlike checkBudget, it counts every
// other job that may have been active during the call. A job keeps its part of the budget until its end is stored,
// which is before any client learns of that end.
func (m *Model) mayExceed(c *call, r *gateconfig.Rights, refused *job, rate float64, jobs uint32) bool {
	for _, j := range m.knownJobs() {
		_, ended := j.endBounds()
		mayCount := c.began <= ended || c.began <= j.finalStatus().at && m.faults.netElapsed(ended, c.began) <= maxLag
		if j != refused && (j.submitted.changedTeam || j.submitted.rights.Group == r.Group) &&
			j.submitted.began <= c.ended && mayCount {
			rate += highestRate(&j.spec, j.confirmedChanges(never))
			jobs += min(jobs, 1)
		}
	}
	return r.Jobs > 0 && jobs > r.Jobs || r.Rate > 0 && rate > float64(r.Rate)-rounding
}

// endBounds returns the earliest and the latest time at which a job may have ended.
func (j *job) endBounds() (soonest, latest time.Duration) {
	if !j.faults.hasSteadyClock() {
		return 0, never
	}
	soonest, latest = j.submitted.began, j.finalStatus().at
	for s := range j.statuses {
		soonest = max(soonest, j.submitted.began+minWithDrift(s.value.Elapsed))
		if j.faults.isFaultFree() && s.value.State.Terminal() {
			soonest = j.submitted.began + s.value.Elapsed
			return soonest, min(latest, j.submitted.ended+s.value.Elapsed)
		}
	}
	return soonest, latest
}
