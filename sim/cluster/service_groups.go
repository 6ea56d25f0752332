package cluster

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
)

// This file has the clusters of windtunnel races that run many orders, and restore the data between them.

// groupList is a test with groups whose preparations begin alike. Its start function sends that common part.
type groupList interface {
	equivalence.Reporter
	// SelectGroup makes a group the current one. prepare sends the rest of its preparation, and is nil if the previous
	// group had the same.
	SelectGroup(number int) (prepare func())
	Requests() []Request
}

// groupRunner runs the orders of one group after another.
type groupRunner struct {
	*serviceCheck
	groups  groupList
	number  int       // of the current group
	started time.Time // when the cluster has started
	inPlace bool      // the serial runs take place in this cluster

	// These belong to the current group.
	comparison *equivalence.Check
	hasQuota   func() (bool, error)
	settled    []control.Judgement // those that data at rest has had
}

// runGroups runs as many groups and orders as the host asks for.
func (s *serviceCheck) runGroups(groups groupList) {
	s.baseline = groups.Ordering() != equivalence.RandomGroups
	r := groupRunner{serviceCheck: s, groups: groups, inPlace: groups.Ordering() != equivalence.ManyOrders}
	err := errUnreadTable
	for errors.Is(err, errUnreadTable) { // Each further round reads at least one more table.
		err = r.runCluster()
	}
	if err != nil {
		s.c.t.Fatal(err)
	}
}

func (r *groupRunner) runCluster() error {
	r.clear()
	r.setReporting(control.Mute)
	r.started = time.Now()
	db := r.start(r.c)
	time.Sleep(startTime)
	state := r.reader.begin(db, false)
	r.reader.reconnect()
	if r.baseline {
		r.sendCatalog()
	}
	common := r.reader.save(state)
	r.saved = common
	for ; !r.c.do(control.Request{Action: control.BeginGroup, Number: r.number}).Absent; r.number++ {
		if err := r.prepareGroup(common); err != nil {
			return err
		}
		if err := r.runOrders(); err != nil {
			return err
		}
	}
	return nil
}

// prepareGroup leads from the data that all groups have in common to the current group's data, and saves it.
func (r *groupRunner) prepareGroup(common *savedData) error {
	prepare := r.groups.SelectGroup(r.number)
	if prepare == nil {
		return nil
	}
	if err := common.restore(); err != nil {
		return err
	}
	r.unordered(prepare)
	r.c.forgetCalls()
	r.saved = r.reader.save(r.reader.read(nil))
	return r.reader.noteChanges(equivalence.Run{Before: common.state, After: r.saved.state})
}

func (r *groupRunner) runOrders() error {
	r.requests, r.settled = r.groups.Requests(), nil
	r.comparison = r.newComparison(r.getSerial)
	r.hasQuota = sync.OnceValues(func() (bool, error) { return r.serviceCheck.hasQuota(r.getSerial) })
	for isFirst := true; ; isFirst = false {
		run := equivalence.Run{
			Started: r.started, Before: r.saved.state, Responses: make([]equivalence.Response, len(r.requests)),
		}
		if r.inPlace { // Earlier times are the same in the serial runs, and so need no tolerance.
			run.Started = time.Now()
		}
		run.Busy.From = time.Now()
		if !r.send(run.Responses, isFirst) {
			return nil
		}
		run.Busy.To = time.Now()
		judgement, err := r.judge(run)
		if err != nil {
			return err
		}
		r.c.do(control.Request{Action: control.JudgeOrder, Judgement: judgement})
		if err := r.saved.restore(); err != nil {
			return err
		}
	}
}

// send is not ok if the group gets no further run.
func (r *groupRunner) send(responses []equivalence.Response, isFirst bool) (ok bool) {
	if r.baseline {
		return r.sendInOrder(responses)
	}
	ok = !r.c.do(control.Request{Action: control.BeginOrder}).Absent
	if ok {
		r.sendConcurrently(responses, isFirst)
	}
	return ok
}

// getSerial does not wait for background work in this cluster. If there is any, the host discards the group's results.
func (r *groupRunner) getSerial(p serialPlan) (equivalence.Run, error) {
	if !r.inPlace {
		return r.getShared(p)
	}
	run, err := r.sendInPlace(p)
	if err != nil {
		return run, err
	}
	run.After = r.reader.read(nil)
	return run, r.reader.noteChanges(run)
}

// judge reads the data after an order. It waits for the quiet period only if that may matter, as the service ages.
func (r *groupRunner) judge(run equivalence.Run) (control.Judgement, error) {
	if r.order == nil || !r.order.Settles && r.c.service.quiet == 0 {
		time.Sleep(shortWait)
		run.After = r.reader.read(nil)
		j, err := r.compare(run)
		isAlike := func(k control.Judgement) bool { return !k.Equal && k.Key == j.Key && k.Unchecked == j.Unchecked }
		if err != nil || j.Equal || r.inPlace || slices.ContainsFunc(r.settled, isAlike) {
			return j, err
		}
	}
	r.settle(&run)
	j, err := r.compare(run)
	r.settled = append(r.settled, j)
	return j, err
}

func (r *groupRunner) compare(run equivalence.Run) (control.Judgement, error) {
	if err := r.reader.noteChanges(run); err != nil {
		return control.Judgement{}, err
	}
	r.excused = false
	v, err := r.comparison.Concurrent(run, r.indexes())
	if err == nil {
		v, err = r.revise(v, r.hasQuota)
	}
	if err != nil {
		return control.Judgement{}, err
	}
	j := r.groups.Judge(v, r.comparison.RandomPlaces())
	j.Unchecked, j.StoresTime = j.Unchecked || r.excused, run.StoresTime()
	return j, nil
}
