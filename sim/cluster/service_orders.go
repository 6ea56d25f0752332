package cluster

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
)

// This file has the runs of windtunnel races in which the host orders the statements of the service.

func (s *serviceCheck) ordering() equivalence.Ordering {
	if group, ok := s.c.t.(equivalence.Reporter); ok {
		return group.Ordering()
	}
	return equivalence.Unordered
}

// sendCatalog tells the host what it needs to decide which statements conflict.
func (s *serviceCheck) sendCatalog() {
	s.reader.connect()
	s.c.service.idle = s.reader.session
	results := s.reader.query(s.reader.db.selectDefinitions())
	catalog := &control.Catalog{Isolation: results[0].Values[0][0]}
	for _, result := range results[1:] {
		for _, row := range result.Values {
			d := control.Definition{Name: row[0], Use: control.Use(row[1]), Source: row[2]}
			catalog.Definitions = append(catalog.Definitions, d)
		}
	}
	s.c.do(control.Request{Action: control.SetCatalog, Catalog: catalog})
}

// sendInOrder sends each request when the host says so. It is not ok if the host has no further order.
func (s *serviceCheck) sendInOrder(responses []equivalence.Response) (ok bool) {
	if s.c.do(control.Request{Action: control.BeginOrder}).Absent {
		return false
	}
	var senders sync.WaitGroup
	took := make([]time.Duration, len(s.requests))
	for i, request := range s.requests {
		senders.Go(func() {
			s.c.do(control.Request{Action: control.AwaitTurn, Number: i})
			began := time.Now()
			responses[i] = responseOf(request.Send())
			took[i] = time.Since(began)
			s.c.do(control.Request{Action: control.Responded, Number: i})
		})
	}
	senders.Wait()
	order := s.c.do(control.Request{Action: control.EndOrder}).Order
	s.order, s.timing = &order, timing{took, responses, order.Slept}
	return true
}

// indexes returns those of the requests. All orders try this serial one first, because each other one costs a start.
func (s *serviceCheck) indexes() (all []int) {
	for i := range s.requests {
		all = append(all, i)
	}
	return all
}

// runOrders runs as many orders as the host asks for.
func (s *serviceCheck) runOrders(group equivalence.Reporter) {
	s.reader.keepsSession = true
	err := errUnreadTable
	for errors.Is(err, errUnreadTable) { // Each further round reads at least one more table.
		err = s.runOrdersOfCluster(group)
	}
	if err != nil {
		s.c.t.Fatalf("a serial run has failed, or its data exceeds %d MiB", control.MaxShared>>20)
	}
}

// runOrdersOfCluster starts the service once, and restores its data after each order. The serial runs with which the
// orders are compared come from new clusters, so that nothing in the memory of the service can look like chance.
func (s *serviceCheck) runOrdersOfCluster(group equivalence.Reporter) error {
	s.clear()
	s.setReporting(control.Mute)
	run := equivalence.Run{Started: time.Now(), Responses: make([]equivalence.Response, len(s.requests))}
	db := s.start(s.c)
	time.Sleep(startTime)
	run.Before = s.reader.begin(db, false)
	s.sendCatalog()
	saved := s.reader.save()
	j := orderJudge{serviceCheck: s, group: group, comparison: s.newComparison(s.getShared)}
	for s.sendInOrder(run.Responses) {
		judgement, err := j.judge(run)
		if err != nil {
			return err
		}
		s.c.do(control.Request{Action: control.JudgeOrder, Judgement: judgement})
		saved.restore()
	}
	return nil
}

// orderJudge compares the orders of one cluster.
type orderJudge struct {
	*serviceCheck
	group      equivalence.Reporter
	comparison *equivalence.Check
	settled    []control.Judgement // those that data at rest has had
}

// judge reads the data after an order. It waits for the quiet period only if that may matter, as the service ages.
func (j *orderJudge) judge(run equivalence.Run) (control.Judgement, error) {
	const shortWait = 100 * time.Millisecond
	if !j.order.Settles && j.c.service.quiet == 0 {
		time.Sleep(shortWait)
		run.After = j.reader.read(nil)
		judgement, err := j.compare(run)
		if err != nil || judgement.Equal || slices.Contains(j.settled, judgement) {
			return judgement, err
		}
	}
	time.Sleep(settleTime)
	run.After, run.Restless = j.reader.readAtRest(cmp.Or(j.c.service.quiet, defaultQuietPeriod))
	judgement, err := j.compare(run)
	j.settled = append(j.settled, judgement)
	return judgement, err
}

func (j *orderJudge) compare(run equivalence.Run) (control.Judgement, error) {
	if err := j.reader.noteChanges(run); err != nil {
		return control.Judgement{}, err
	}
	j.excused = false
	v, err := j.comparison.Concurrent(run, j.indexes())
	if err != nil {
		return control.Judgement{}, err
	}
	judgement := j.group.Judge(v)
	judgement.Unchecked = judgement.Unchecked || j.excused
	return judgement, nil
}
