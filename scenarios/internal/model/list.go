package model

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
)

// listing is a client's call that lists jobs, with the response. The model checks the response after the run.
type listing struct {
	call
	limit uint32
	list  protocol.JobList
}

// List lists the newest jobs.
func (m *Model) List(ctx context.Context, c *client.Client, limit uint32) (protocol.JobList, error) {
	l := &listing{limit: limit}
	return recordCall(m, c, &l.call, &l.list, func() { m.lists = append(m.lists, l) },
		func() (protocol.JobList, error) { return c.List(ctx, limit) })
}

// checkLists checks each list that a client has received, unless the client has moved to another team since its call
// began.
func (m *Model) checkLists() error {
	for _, l := range m.lists {
		if l.err == nil && !l.changedTeam {
			if err := cmp.Or(m.checkList(l), m.checkListedAll(l)); err != nil {
				return wrap(fmt.Sprintf("the list that %s asked for at +%v", l.by.name, l.began), l.endEvent.blame(err))
			}
		}
	}
	return nil
}

// checkList requires that a list has the newest jobs first, and only jobs that its client may see.
func (m *Model) checkList(l *listing) error {
	if n := uint32(len(l.list.Jobs)); l.limit > 0 && n > l.limit || l.list.Omitted > 0 && n != l.limit {
		return fmt.Errorf("it has %d jobs and leaves out %d, with a limit of %d", n, l.list.Omitted, l.limit)
	}
	var newer *job
	for _, listed := range l.list.Jobs {
		j := m.byID[listed.Job]
		if j == nil || j.submitted == nil {
			continue
		}
		if newer != nil && newer.submitted.ended < j.submitted.began {
			return fmt.Errorf("job %s, accepted by +%v, comes before job %s, which is newer: submitted at +%v",
				newer.id, newer.submitted.ended, j.id, j.submitted.began)
		}
		newer = j
		if err := j.checkListed(l, &listed); err != nil {
			return wrap("job "+j.id, err)
		}
	}
	return nil
}

// checkListed compares the job's entry in a list with what the model knows of the job. listed.Place is the job's
// position in the queue.
func (j *job) checkListed(l *listing, listed *protocol.ListedJob) error {
	if !j.submitted.changedTeam && !j.model.mayUse(&l.call, j, gateconfig.ShareLook) {
		return fmt.Errorf("it belongs to %s", j.submitted.by.name)
	}
	received, owner := sum(j.attempts).InRequests().Counts, ""
	if j.model.shape.Certificates {
		owner = j.submitted.by.name
	}
	err := cmp.Or(equal("its name", listed.Name, j.spec.Name), equal("its owner", listed.Owner, owner))
	if !slices.ContainsFunc(j.spec.Workflows, hasSteps) {
		err = cmp.Or(err, checkRange("what it has sent", listed.Sent, 0, received.Sent()),
			checkRange("what has failed", listed.Failed, 0, received.Errors()))
	}
	if _, requests := j.planned(nil); len(j.changes) == 0 {
		err = cmp.Or(err, equal("what it plans", listed.Planned, requests))
	}
	if j.faults.hasSteadyClock() {
		err = cmp.Or(err, checkRange("its age", listed.Age, minWithDrift(l.began-j.submitted.ended),
			maxWithDrift(l.ended-j.submitted.began)))
	}
	if listed.State > protocol.JobQueued {
		err = cmp.Or(err, equal("the time until it starts", listed.StartsIn, 0))
	} else if listed.Place > 0 && j.faults.isFaultFree() && !j.mayWaitForNodes() {
		if other := j.onlyBefore(l); other != nil && listed.Place == 1 {
			origin, _ := timeSpanOf(other.attempts)
			left := max(origin+other.spec.Workflows[0].Plan.Duration-l.began, time.Second)
			err = cmp.Or(err, checkRange("the time until it starts", listed.StartsIn, left-maxLag, left+maxLag))
		} else if len(j.attempts) > 0 && j.faults.netElapsed(j.submitted.ended, l.began) > maxLag {
			err = cmp.Or(err, equal("whether its start is estimated", listed.StartsIn > 0, true))
		}
	}
	for s := range j.statuses {
		if s.at >= l.began {
			continue
		}
		counts, _, _ := s.value.InRequests()
		err = cmp.Or(err, checkRange("what it has sent", listed.Sent, counts.Sent(), math.MaxUint64),
			checkRange("what has failed", listed.Failed, counts.Errors(), listed.Sent))
		if s.value.State.Terminal() {
			err = cmp.Or(err, equal("its state", listed.State, s.value.State), equal("its place", listed.Place, 0),
				equal("its message", listed.Message, s.value.Message))
		}
	}
	return err
}

// onlyBefore returns the job for which the listed job j waits, or nil if that is not certain. It is certain if there is
// only one other job, whose single workflow runs. If j can start while that job runs, j does not wait, although it is
// listed as queued for a moment.
func (j *job) onlyBefore(l *listing) *job {
	others := slices.DeleteFunc(j.model.knownJobs(), func(other *job) bool {
		_, ended := other.endBounds()
		return other == j || other.submitted.began > l.ended || ended < j.faults.before(l.began, maxLag)
	})
	if len(others) != 1 || len(j.spec.Datacenters) == 0 ||
		len(others[0].spec.Workflows) != 1 || j.faults.netElapsed(l.began-maxLag, l.ended) < maxLag-maxEngineLag {
		return nil
	}
	origin, last := timeSpanOf(others[0].attempts)
	ended, _ := others[0].endBounds()
	if first, _ := timeSpanOf(j.attempts); first < last || j.fitsBeside(l.began, l.ended) ||
		origin > l.began || ended < l.ended || j.submitted.ended > l.began {
		return nil
	}
	return others[0]
}

// checkListedAll requires that a list covers exactly the jobs that its client may see. A job that exceeds the limit of
// the list must be counted in JobList.Omitted. It checks only calm runs, which have no faults.
func (m *Model) checkListedAll(l *listing) error {
	if !m.faults.isFaultFree() {
		return nil
	}
	certain, possible := 0, 0
	for _, j := range m.knownJobs() {
		from, until := j.endBounds()
		if j.submitted.began > l.ended || !j.submitted.changedTeam && !m.mayUse(&l.call, j, gateconfig.ShareLook) {
			continue
		}
		if until == never || m.faults.netElapsed(until, max(until, l.began)) < m.maxRetention() {
			possible++
		}
		if j.submitted.changedTeam || j.submitted.ended >= l.began || l.ended >= from+m.gate.Retention {
			continue
		}
		certain++
		listed := slices.ContainsFunc(l.list.Jobs, func(x protocol.ListedJob) bool { return x.Job == j.id })
		n := len(l.list.Jobs)
		if !listed && (l.list.Omitted == 0 || m.job(l.list.Jobs[n-1].Job).submitted.ended < j.submitted.began) {
			return fmt.Errorf("it lacks job %s, accepted by +%v: it has %d jobs and leaves out %d",
				j.id, j.submitted.ended, n, l.list.Omitted)
		}
	}
	return checkRange("the number of jobs, with omitted ones,", len(l.list.Jobs)+int(l.list.Omitted), certain, possible)
}

// keptListing is a client's call for the results that a gate has kept of ended jobs, with the response.
type keptListing struct {
	call
	request protocol.KeptRequest
	list    protocol.KeptList
	job     string // set if the client requested this job's file instead of a list
	file    []byte
}

// ListResults lists the result files that a gate has kept of ended jobs.
func (m *Model) ListResults(
	ctx context.Context, c *client.Client, name string, limit uint32,
) (protocol.KeptList, error) {
	k := &keptListing{request: protocol.KeptRequest{Name: name, Limit: limit}}
	return recordCall(m, c, &k.call, &k.list, func() { m.kept = append(m.kept, k) },
		func() (protocol.KeptList, error) { return c.Kept(ctx, name, limit) })
}

// KeptFile reads a result that a gate has kept.
func (m *Model) KeptFile(ctx context.Context, c *client.Client, job string) ([]byte, error) {
	k := &keptListing{job: job}
	return recordCall(m, c, &k.call, &k.file, func() { m.kept = append(m.kept, k) },
		func() ([]byte, error) { return c.KeptFile(ctx, job) })
}

// checkKept requires that clients get the kept results that they may see. These do not change during a run.
func (m *Model) checkKept() error {
	for _, k := range m.kept {
		if k.changedTeam || k.err != nil && !errors.Is(k.err, rpc.NotPermitted) {
			continue
		}
		var want protocol.KeptList
		permitted := false
		all, _ := m.gate.Results.List()
		for _, r := range all {
			may := m.mayAccess(&k.call, r.Owner, r.Team, gateconfig.ShareLook)
			permitted = permitted || may && r.Job == k.job
			switch {
			case !may || cmp.Or(k.request.Name, r.Name) != r.Name:
			case k.request.Limit == 0 || len(want.Results) < int(k.request.Limit):
				want.Results = append(want.Results, r)
			default:
				want.Omitted++
			}
		}
		err := cmp.Or(k.err, sameList("the list", k.list.Results, want.Results),
			equal("the number of omitted ones", k.list.Omitted, want.Omitted))
		if k.job != "" {
			file, _, _ := m.gate.Results.Read(k.job)
			err = cmp.Or(equal("whether its file is handed out", k.err == nil, permitted),
				equal("whether its file is whole", bytes.Equal(k.file, file), permitted))
		}
		if err != nil {
			return wrap(fmt.Sprintf("the kept results that %s asked for at +%v", k.by.name, k.began),
				k.endEvent.blame(err))
		}
	}
	return nil
}
