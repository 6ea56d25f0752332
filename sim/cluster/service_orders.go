package cluster

import (
	"cmp"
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

func (s *serviceCheck) isOneOrder() bool { return s.ordering() == equivalence.OneOrder }

// sendCatalog tells the host what it needs to decide which statements conflict.
func (s *serviceCheck) sendCatalog() {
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

// indexes returns the requests' indexes. All orders try this serial one first, because each other one costs a start.
func (s *serviceCheck) indexes() (all []int) {
	for i := range s.requests {
		all = append(all, i)
	}
	return all
}

// unordered sends requests whose statements the host lets pass, and waits for the work that directly follows them.
func (s *serviceCheck) unordered(send func()) {
	if s.ordering() == equivalence.ManyGroups {
		s.c.do(control.Request{Action: control.BeginSerial})
		defer s.c.do(control.Request{Action: control.EndSerial})
	}
	send()
	time.Sleep(shortWait)
}

// shortWait follows the responses of a service that has no background work.
const shortWait = 100 * time.Millisecond

// settle reads the data of a run when it is at rest.
func (s *serviceCheck) settle(run *equivalence.Run) {
	time.Sleep(settleTime)
	run.After, run.Restless = s.reader.readAtRest(cmp.Or(s.quiet, s.c.service.quiet, defaultQuietPeriod))
}

// sendInPlace begins a serial run in the current cluster, from the saved data. The caller reads Run.After.
func (s *serviceCheck) sendInPlace(p serialPlan) (equivalence.Run, error) {
	if p.Number > 0 {
		time.Sleep(time.Second) // What depends on the second differs.
	}
	run := equivalence.Run{
		Started: time.Now(), Before: s.saved.state, Responses: make([]equivalence.Response, len(s.requests)),
	}
	if err := s.saved.restore(); err != nil {
		return run, err
	}
	if p.Kind == equivalence.Shifted {
		s.reader.db.shiftSequences(&s.reader)
		run.Before = s.reader.read(nil)
	}
	s.unordered(func() { run.Busy = timed(func() { s.sendSerially(p, run.Responses) }) })
	return run, nil
}
