package cluster

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/internal/db/equivalence"
)

// This file confirms the finding of an order with two further starts of the service. Each has the first run of one
// serial order, and then the repetitions of the opposite one, which show what is random. A run and its repetitions thus
// come from different starts, as they do in the full comparison, which has a start for each.

// repetitions are those that equivalence.Check asks for if there are several orders.
var repetitions = []equivalence.Repetition{equivalence.Shifted, equivalence.Plain, equivalence.Plain}

// confirm compares an order. State in memory can only make more values look random in the repetitions, so a finding
// stands. Any other verdict that has needed a repetition is not ok.
func (s *serviceCheck) confirm(run equivalence.Run, compare judge) (_ equivalence.Verdict, ok bool) {
	results, repeated := map[string]sharedResult{}, false
	get := func(order []int, isLater bool) (result sharedResult, err error) {
		p := s.plan(order)
		p.Repeats = true
		if isLater {
			p.Number = 1
		}
		result, known := results[fmt.Sprint(p)]
		if !known {
			result, err = s.getSharedResult(p)
			results[fmt.Sprint(p)] = result
		}
		if len(result.Repetitions) < len(repetitions) || s.reader.changesUnread(result.Run) {
			err = errNotShared
		}
		return result, err
	}
	runner := func(p serialPlan) (equivalence.Run, error) {
		isLater := len(p.Order) > 1 && p.Order[0] > p.Order[len(p.Order)-1]
		switch {
		case p.Watch:
			result, err := get(reversed(s.indexes()), true)
			return equivalence.Run{Restless: result.Watched}, err
		case p.Latency > 0 || p.Number > len(repetitions):
			result, err := s.getSharedResult(p)
			return result.Run, err
		case p.Number == 0:
			result, err := get(p.Order, isLater)
			return result.Run, err
		}
		result, err := get(reversed(p.Order), !isLater)
		if err != nil {
			return equivalence.Run{}, err
		}
		repeated = true
		return result.Repetitions[p.Number-1], nil
	}
	v, err := compare(s.newComparison(runner), run)
	isFinding := v.Finding == equivalence.ServerError || v.Finding == equivalence.NoOrder && !v.OnlyResponses()
	return v, err == nil && (isFinding || !repeated) && !s.awaitsSlowWorker(runner, v)
}

func reversed(order []int) []int {
	order = slices.Clone(order)
	slices.Reverse(order)
	return order
}

// addRepetitions follows a serial run whose plan has Repeats. It adds too few if the data cannot be restored.
func (s *serviceCheck) addRepetitions(first serialPlan, result *sharedResult) {
	for i, kind := range repetitions {
		run, err := s.sendInPlace(serialPlan{Order: reversed(first.Order), Kind: kind, Number: 2 + i})
		if err != nil {
			return
		}
		run.Started = result.Run.Started
		s.settle(&run)
		result.Repetitions = append(result.Repetitions, run)
	}
	if first.Number > 0 && len(first.Order) == len(s.requests) && s.c.service.quiet == 0 {
		result.Watched = s.reader.watch(result.Repetitions[len(repetitions)-1].After, longQuietPeriod)
	}
}
