package choice

import "slices"

// Steps lists the steps of each task that matter: the numbers of their questions in ascending order, by the
// ID of the task's stream.
type Steps map[uint64][]uint64

// SURW picks so that all orders of the steps that matter are about equally likely. It draws the ready task
// that does the next such step, in proportion to how many each task has left. Until that step is done, the
// others wait before their own next one. Other steps run in random order.
//
// It implements the selectively uniform random walk: Zhao, Wolff, Mathur and Roychoudhury, "Selectively
// Uniform Concurrency Testing", ASPLOS 2025. A plain random walk seldom ends a long task before a short one
// has begun; here this happens in 1 of C(m+n, n) runs, where m and n are their numbers of steps. The paper
// knows what a thread is about to do. Here the accesses of a step are known only after it has run, so the
// steps that matter, and their number, are taken from an earlier run of the program. Where this run differs
// they are an estimate, and errors cost uniformity; every order remains possible. The paper weighs all
// threads; here waiting tasks are left out, because no virtual time passes while any task is ready.
type SURW struct {
	seeded       Seeded
	random       uint64
	relevant     Steps
	intended     *Stream // the task that does the next step that matters; nil: none
	intendedStep uint64  // the number of that step
	decided      uint64
}

// NewSURW returns the chooser for a seed. shared has, for each thing that tasks share, the steps that touch
// it. The steps that matter are those of one drawn element. Without any, SURW is a random walk.
func NewSURW(seed uint64, shared []Steps) *SURW {
	s := &SURW{seeded: NewSeeded(seed), random: Mix(seed, 0x50f2)}
	if len(shared) > 0 {
		s.relevant = shared[Mix(s.random, 1)%uint64(len(shared))]
	}
	return s
}

// Choose answers every question that is not about the order of tasks.
func (s *SURW) Choose(c Choice) int { return s.seeded.Choose(c) }

// Picker returns the strategy.
func (s *SURW) Picker() Picker { return &fair{next: (*surwPicks)(s)} }

type surwPicks SURW

func (s *surwPicks) Next(ready []Ready, _ Touched) int {
	if len(ready) == 1 {
		return 0
	}
	s.decided++
	random := Mix(s.random, s.decided)
	s.chooseIntended(ready, random)
	at, free := 0, uint64(0)
	for i, task := range ready {
		if left := s.remaining(task); len(left) > 0 && left[0] == task.N && !s.isIntended(task) {
			continue
		}
		free++
		if Mix(random, free)%free == 0 {
			at = i
		}
	}
	return at
}

// chooseIntended draws the task that does the next step that matters, unless the task drawn earlier has yet to do its
// step.
func (s *surwPicks) chooseIntended(ready []Ready, random uint64) {
	if slices.ContainsFunc(ready, s.isIntended) {
		return
	}
	s.intended = nil
	total := uint64(0)
	for i, task := range ready {
		left := s.remaining(task)
		if len(left) == 0 {
			continue
		}
		total += uint64(len(left))
		if Mix(random^0x1de4, uint64(i))%total < uint64(len(left)) { // reservoir sampling, weighted by the steps left
			s.intended, s.intendedStep = task.Stream, left[0]
		}
	}
}

func (s *surwPicks) isIntended(task Ready) bool {
	return task.Stream == s.intended && task.N <= s.intendedStep
}

// remaining returns a task's remaining steps that matter, including the next one.
func (s *surwPicks) remaining(task Ready) []uint64 {
	all := s.relevant[task.Stream.id]
	done, _ := slices.BinarySearch(all, task.N)
	return all[done:]
}
