package program

import "slices"

// Reduce simplifies a program as long as it fails. firstFailing runs the given programs, and returns the first that
// fails in the same way, or "". The result has no call that the failure does not need, unless firstFailing has given
// up.
func (p Program) Reduce(firstFailing func(programs []string) string) Program {
	for {
		var texts []string
		for _, simpler := range p.Simpler() {
			texts = append(texts, simpler.String())
		}
		failing := firstFailing(texts)
		next, err := Parse(failing)
		if failing == "" || err != nil {
			return p
		}
		p = next
	}
}

// Simpler returns the forms of a program that are one step simpler. Forms that remove more come first.
//
// A program makes the calls of Before, then each list of Beside in a goroutine of its own, and then the calls of After.
// In a crowd, many goroutines all make the same call.
func (p Program) Simpler() []Program {
	var all []Program
	add := func(q Program) {
		if len(q.Beside) > 0 {
			all = append(all, q)
		}
	}
	if p.Crowd() {
		for _, count := range []int{2, len(p.Beside) / 2, len(p.Beside) - 1} {
			if count < len(p.Beside) {
				q := p
				q.Beside = p.Beside[:count]
				add(q)
			}
		}
	}
	if len(p.Before) > 1 {
		q := p
		q.Before = nil
		add(q)
	}
	p.changeLists(func(calls []Call) [][]Call {
		var shorter [][]Call
		for i := range calls {
			shorter = append(shorter, slices.Delete(slices.Clone(calls), i, i+1))
		}
		return shorter
	}, add)
	if len(p.Beside) == 1 && len(p.Beside[0]) == 1 {
		p.replaceOnlyCall(add)
	} else if !p.Crowd() {
		p.moveToBefore(add)
	}
	p.changeLists(simplerCalls, add)
	for i := range p.Before {
		for k := range i { // remove pairs of calls, such as a Put and the Get that takes its value
			if len(p.Before) == 2 {
				continue // both were removed above
			}
			q := p
			q.Before = slices.Delete(slices.Delete(slices.Clone(p.Before), i, i+1), k, k+1)
			add(q)
		}
	}
	return all
}

// changeLists calls add with each program that results from replacing one list of calls by a list that change returns
// for it.
func (p Program) changeLists(change func([]Call) [][]Call, add func(Program)) {
	for _, calls := range change(p.After) {
		q := p
		q.After = calls
		add(q)
	}
	for i := range p.Beside {
		if p.Crowd() && i > 0 {
			break // in a crowd (see Crowd), all goroutines make the same call
		}
		for _, calls := range change(p.Beside[i]) {
			q := p
			q.Beside = slices.Clone(p.Beside)
			for k := range q.Beside {
				if k == i || p.Crowd() {
					q.Beside[k] = calls
				}
			}
			q.Beside = slices.DeleteFunc(q.Beside, func(list []Call) bool { return len(list) == 0 })
			add(q)
		}
	}
	for _, calls := range change(p.Before) {
		q := p
		q.Before = calls
		add(q)
	}
}

// replaceOnlyCall adds the programs in which the last call of Before, or the first call of After, replaces the only
// concurrent call.
func (p Program) replaceOnlyCall(add func(Program)) {
	if last := len(p.Before) - 1; last >= 0 {
		add(Program{p.Before[:last], [][]Call{p.Before[last:]}, p.After})
	}
	if len(p.After) > 0 {
		add(Program{p.Before, [][]Call{p.After[:1]}, p.After[1:]})
	}
}

// moveToBefore adds the programs in which the first call of a goroutine is moved to Before.
func (p Program) moveToBefore(add func(Program)) {
	for i, calls := range p.Beside {
		q := p
		q.Before = append(slices.Clone(p.Before), calls[0])
		q.Beside = slices.Clone(p.Beside)
		q.Beside[i] = calls[1:]
		if len(calls) == 1 {
			q.Beside = slices.Delete(q.Beside, i, i+1)
		}
		add(q)
	}
}

// simplerCalls returns lists in which one call is made only once, or has a simpler argument.
func simplerCalls(calls []Call) [][]Call {
	var all [][]Call
	change := func(i int, f func(*Call)) {
		changed := slices.Clone(calls)
		changed[i].Choices = slices.Clone(changed[i].Choices)
		f(&changed[i])
		all = append(all, changed)
	}
	for i, call := range calls {
		if call.Repeat > 1 {
			change(i, func(c *Call) { c.Repeat = 0 })
		}
		for k, choice := range call.Choices {
			if choice != 0 {
				change(i, func(c *Call) { c.Choices[k] = 0 })
			}
		}
	}
	return all
}

// Orders returns the sequential orders of the concurrent calls. Each order lists, for each step, the goroutine that
// makes its next call. The calls of a crowd are all the same, so one order stands for all.
func (p Program) Orders() [][]int {
	left, total := make([]int, len(p.Beside)), 0
	for i, calls := range p.Beside {
		left[i] = len(calls)
		total += len(calls)
	}
	if p.Crowd() {
		order := make([]int, len(p.Beside))
		for i := range order {
			order[i] = i
		}
		return [][]int{order}
	}
	var all [][]int
	var extend func(order []int)
	extend = func(order []int) {
		if len(order) == total {
			all = append(all, slices.Clone(order))
			return
		}
		for i := range left {
			if left[i] > 0 {
				left[i]--
				extend(append(order, i))
				left[i]++
			}
		}
	}
	extend(make([]int, 0, total))
	return all
}
