package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
)

// This file has the serial runs with which a run is compared. Most are shared: the host makes each once for a search,
// in a run of the test that exists only for that.

// serialPlan says what a serial run does. In JSON, it is the key of a shared one.
type serialPlan struct {
	Order []int
	Kind  equivalence.Repetition
	// Number counts the earlier runs of the same order. Each begins later, and has other random numbers.
	Number  int
	Unread  []string      // Unread has the large tables whose rows are only counted.
	Quiet   time.Duration // Quiet replaces the quiet period, unless it is 0.
	Latency time.Duration // Latency is the network's latency while the requests are sent, unless it is 0.
	// Watch makes the run wait for longQuietPeriod at its end. Run.Restless has the tables that change meanwhile.
	Watch bool
	// Repeats adds the repetitions of the opposite order to a shared run: see confirm.
	Repeats bool `json:",omitempty"`
	// Spaced puts a pause between the requests: see hasQuota.
	Spaced  bool                `json:",omitempty"`
	Control equivalence.Control `json:",omitempty"`
}

// A serialRunner makes a serial run.
type serialRunner func(serialPlan) (equivalence.Run, error)

// slowLatencies are the latencies of the repetitions that show durations.
var slowLatencies = map[equivalence.Repetition]time.Duration{
	equivalence.Slow: 505 * time.Millisecond, equivalence.LessSlow: 101 * time.Millisecond,
}

// newComparison returns a check that gets its serial runs from a runner.
func (s *serviceCheck) newComparison(runner serialRunner) *equivalence.Check {
	runner = s.withSymmetry(runner)
	runs := map[string]int{} // runs counts the runs of each order.
	return &equivalence.Check{
		Requests: s.names(), VerifyRequests: s.baseline,
		Serial: func(order []int, kind equivalence.Repetition) (equivalence.Run, error) {
			plan := s.plan(order)
			plan.Kind, plan.Number = kind, runs[fmt.Sprint(order)]
			runs[fmt.Sprint(order)]++
			if latency, isSlow := slowLatencies[kind]; isSlow {
				plan.Latency, plan.Number = latency, 0
			}
			return runner(plan)
		},
		IsExcused: func(request int, order []int) (bool, error) {
			excused, err := s.isExcused(runner, request, order)
			s.excused = s.excused || excused
			return excused, err
		},
	}
}

func (s *serviceCheck) plan(order []int) serialPlan {
	return serialPlan{Order: order, Unread: s.reader.unread, Quiet: s.quiet, Control: s.control}
}

func (s *serviceCheck) names() (names []string) {
	for _, request := range s.requests {
		names = append(names, request.Name)
	}
	return names
}

// runSerially sends some of the requests one by one to a new cluster.
func (s *serviceCheck) runSerially(p serialPlan) (equivalence.Run, error) {
	s.c.t.Helper()
	s.clear()
	time.Sleep(time.Duration(p.Number) * (time.Minute + time.Second)) // What depends on the minute or second differs.
	if p.Number > 0 && s.isGroup() {                                  // Ports differ between real runs, too.
		s.c.do(control.Request{Action: control.ShiftPorts, Number: p.Number})
	}
	if group, ok := s.c.t.(equivalence.Reporter); ok {
		group.BeginSerial(p.Control, p.Number)
		defer group.BeginSerial(equivalence.NoControl, 0)
	}
	run := s.run(p.Kind, p.Quiet, func(responses []equivalence.Response) {
		if p.Repeats {
			s.reader.reconnect()
			s.saved = s.reader.save(s.reader.before)
		}
		s.sendSerially(p, responses)
	}, func() {})
	if p.Watch {
		run.Restless = s.reader.watch(run.After, longQuietPeriod)
	}
	return run, s.reader.noteChanges(run)
}

// repeatedLatencies belong to the repetitions of a group, in turn. Two that follow each other differ by so much that
// a duration in whole milliseconds differs, too.
var repeatedLatencies = [...]time.Duration{
	807 * time.Microsecond, 1614 * time.Microsecond, 421 * time.Microsecond, 1728 * time.Microsecond,
}

func (s *serviceCheck) sendSerially(p serialPlan, responses []equivalence.Response) {
	if p.Number > 0 && s.isGroup() { // Durations differ between real runs, too.
		p.Latency = repeatedLatencies[(p.Number-1)%len(repeatedLatencies)]
	}
	if p.Latency > 0 {
		s.c.Latency(p.Latency, p.Latency)
		defer s.c.Latency(time.Millisecond, time.Millisecond)
	}
	for position, i := range p.Order {
		if p.Spaced && position > 0 {
			responses[i] = s.sendAfterPause(s.requests[i])
		} else {
			responses[i] = responseOf(s.requests[i].Send())
		}
	}
}

// withSymmetry lets one serial run stand for all orders of its length, if the requests are copies.
func (s *serviceCheck) withSymmetry(runner serialRunner) serialRunner {
	if group, ok := s.c.t.(equivalence.Reporter); !ok || !group.AreCopies() {
		return runner
	}
	runs := map[string]equivalence.Run{}
	return func(p serialPlan) (run equivalence.Run, err error) {
		order := p.Order
		p.Order = s.indexes()[:len(order)]
		run, known := runs[fmt.Sprint(p)]
		if !known {
			if run, err = runner(p); err != nil {
				return run, err
			}
			runs[fmt.Sprint(p)] = run
		}
		sent := run.Responses
		run.Responses = make([]equivalence.Response, len(sent))
		for position, request := range order {
			run.Responses[request] = sent[position]
		}
		return run, nil
	}
}

// sharedResult is a serial run, with the names of the requests that its own run of the test had.
type sharedResult struct {
	Requests []string
	Run      equivalence.Run
	// These are set by serialPlan.Repeats. Watched has the tables that change long after the last repetition.
	Repetitions []equivalence.Run `json:",omitempty"`
	Watched     []string          `json:",omitempty"`
}

// errNotShared says that there is no shared run: it is too large, it has failed, or it had other requests.
var errNotShared = fmt.Errorf("a serial run has failed, or its data exceeds %d MiB", control.MaxShared>>20)

// getShared asks the host for a serial run.
func (s *serviceCheck) getShared(p serialPlan) (equivalence.Run, error) {
	s.c.t.Helper()
	result, err := s.getSharedResult(p)
	if err != nil {
		return equivalence.Run{}, err
	}
	return result.Run, s.reader.noteChanges(result.Run)
}

func (s *serviceCheck) getSharedResult(p serialPlan) (sharedResult, error) {
	s.c.t.Helper()
	key, _ := json.Marshal(p) // Strings and numbers cannot fail.
	reply := s.c.do(control.Request{
		Action: control.GetShared, Shared: &control.Shared{Test: s.c.t.Name(), Key: string(key)},
	})
	var result sharedResult
	if reply.Absent || json.Unmarshal(reply.Output, &result) != nil || !slices.Equal(result.Requests, s.names()) {
		return sharedResult{}, errNotShared
	}
	return result, nil
}

// computeShared makes the serial run for which this process exists, and ends the test. Only the file counts, and
// not whether the test fails.
func (s *serviceCheck) computeShared(task control.SharedTask) {
	s.c.t.Helper()
	var p serialPlan
	if task.Test != s.c.t.Name() || json.Unmarshal([]byte(task.Key), &p) != nil ||
		slices.ContainsFunc(p.Order, func(i int) bool { return i >= len(s.requests) }) {
		s.c.t.FailNow()
	}
	s.setReporting(control.Mute)
	s.reader.unread, s.reader.measured = p.Unread, true
	run, _ := s.runSerially(p) // Each run that uses it notes its changes.
	result := sharedResult{Requests: s.names(), Run: run}
	if p.Repeats {
		s.addRepetitions(p, &result)
	}
	if text, err := json.Marshal(result); err == nil && len(text) <= control.MaxShared {
		_ = os.WriteFile(task.File, text, 0o600) // Without the file, each run makes serial runs of its own.
	}
	s.c.t.FailNow()
}
