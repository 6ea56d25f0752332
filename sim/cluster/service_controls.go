package cluster

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/db/standin"
)

// This file has the control runs that revise the verdict about a group of windtunnel races.

// decideWithControls is decide, followed by the controls if the test is a group. If one of them gives the verdict, the
// wording says so.
func (s *serviceCheck) decideWithControls(w *wording, run equivalence.Run, compare judge) (equivalence.Verdict, error) {
	s.c.t.Helper()
	starts := s.clusters
	v, err := s.decide(&run, compare)
	group, isGroup := s.c.t.(equivalence.Reporter)
	if err != nil || !isGroup {
		return v, err
	}
	if v.Finding == equivalence.Equivalent && !s.isOneOrder() && s.clusters == starts {
		s.control = group.Control()
		other, how, err := s.runControl(run, compare)
		s.control = equivalence.NoControl
		if errors.Is(err, errUnreadTable) {
			return v, err
		}
		if err == nil && other.Finding == equivalence.NoOrder && !other.OnlyResponses() {
			v, w.how = other, how
		}
	}
	return s.revise(v, func() (bool, error) { return s.hasQuota(s.getShared) })
}

func (s *serviceCheck) runControl(run equivalence.Run, compare judge) (v equivalence.Verdict, how string, err error) {
	switch {
	case s.control == equivalence.OneInstance:
		v, err = s.decide(&run, compare)
		return v, "with all instances (the serial runs have one)", err
	case s.control != equivalence.SentTwice || !s.baseline:
		return v, "", nil
	}
	if run, err = s.getShared(s.plan([]int{0, 0})); err != nil {
		return v, "", err
	}
	v, err = compare(s.newComparison(s.getShared), run)
	if differsIn(v, func(table string) bool { return !strings.HasSuffix(table, standin.TableSuffix) }) {
		v = equivalence.Verdict{} // The runs with faults find that, and their reports have the statements.
	}
	return v, "when the request is sent again", err
}

// differsIn reports whether a run differs from each serial order in one of some tables.
func differsIn(v equivalence.Verdict, isWanted func(table string) bool) bool {
	return !slices.ContainsFunc(v.Mismatches, func(m equivalence.Mismatch) bool {
		return !slices.ContainsFunc(m.Differences, func(d equivalence.Difference) bool { return isWanted(d.Table) })
	})
}

// revise lets a run count in which a quota has refused a request. It withdraws wrong data that SKIP LOCKED may explain:
// a worker that finds a row locked takes the next one, which it takes in no serial order.
func (s *serviceCheck) revise(v equivalence.Verdict, hasQuota func() (bool, error)) (equivalence.Verdict, error) {
	if v.Throttled {
		isQuota, err := hasQuota()
		v.Throttled = !isQuota
		return v, err
	}
	if v.Finding != equivalence.NoOrder || v.OnlyResponses() {
		return v, nil
	}
	skipped := s.c.do(control.Request{Action: control.Skipped}).Order.Skipped
	if differsIn(v, func(table string) bool {
		name := strings.Trim(table[strings.LastIndexByte(table, '.')+1:], "\"`")
		return slices.Contains(skipped, strings.ToLower(name))
	}) {
		return equivalence.Verdict{Finding: equivalence.SkippedRows, Tables: skipped}, nil
	}
	return v, nil
}

// limiterPause outlasts the window of a rate limiter that counts by the minute.
const limiterPause = 2 * time.Minute

// hasQuota reports whether the service admits one request, and after a pause asks its database and refuses the others.
// A rate limiter admits them then, or refuses them without the database.
func (s *serviceCheck) hasQuota(runner serialRunner) (bool, error) {
	plan := s.plan(s.indexes())
	plan.Spaced = true
	run, err := runner(plan)
	if errors.Is(err, errNotShared) {
		return false, nil
	}
	isAdmitted := func(r equivalence.Response) bool { return !r.Throttled() || r.Outcome != equivalence.Declined }
	return err == nil && !run.Responses[0].Throttled() && !slices.ContainsFunc(run.Responses[1:], isAdmitted), err
}

// sendAfterPause sends a later request of such a run. One that does not reach the database counts as not sent.
func (s *serviceCheck) sendAfterPause(request Request) equivalence.Response {
	time.Sleep(limiterPause)
	s.c.do(control.Request{Action: control.ForgetCalls, Node: s.reader.db.Name()})
	response := responseOf(request.Send())
	if reply := s.c.do(control.Request{Action: control.Calls, Node: s.reader.db.Name()}); len(reply.Streams) == 0 {
		return equivalence.Response{}
	}
	return response
}
