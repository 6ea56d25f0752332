package shrink

import "strings"

// renameTasks tries to remove the remaining random numbers of a failing run, in case they only generate names. The
// choices of a run belong to named streams, such as "pick g1#0/push", and those names may contain the generated name of
// a job. A job with another name may fail in the same way, if the choices are moved to the streams with its new name.
// renameTasks reports whether such a run fails. s.best has the choices of the smallest failing run so far.
func (s *search) renameTasks() bool {
	left := s.best.where(func(e entry) bool { return e.stream.kind != seed })
	if len(left) == len(s.best) || s.isBudgetSpent() {
		return false
	}
	run := newObserver(left) // replays these choices, and records the streams that the run uses
	s.Run(run)
	s.runs++
	var candidates []schedule
	for _, group := range byStream(left) {
		name := group[0].stream.name
		if _, present := run.seen[name]; present {
			continue
		}
		for _, q := range run.similarStreams([]string{name}) {
			candidates = append(candidates, s.rename(left, name, q.name))
		}
	}
	return s.firstFailing(candidates) >= 0
}

// rename finds the slash-separated part in which the stream names from and to differ, and replaces that part in the
// stream names of all choices.
func (s *search) rename(choices schedule, from, to string) schedule {
	partsFrom, partsTo := strings.Split(from, "/"), strings.Split(to, "/")
	renamed := map[string]int{}
	for _, e := range choices {
		parts := strings.Split(e.stream.name, "/")
		for i := range partsFrom {
			for j := range parts {
				if partsFrom[i] != partsTo[i] && parts[j] == partsFrom[i] {
					parts[j] = partsTo[i]
				}
			}
		}
		e.stream = s.streams.named(strings.Join(parts, "/"))
		renamed[e.key()] = e.answer
	}
	return s.streams.schedule(renamed)
}

// similarNames reports whether the names of two streams differ in one part at most.
func similarNames(a, b string) bool {
	partsA, partsB := strings.Split(a, "/"), strings.Split(b, "/")
	if len(partsA) != len(partsB) || partsA[0] != partsB[0] {
		return false
	}
	different := 0
	for i := range partsA {
		if partsA[i] != partsB[i] {
			different++
		}
	}
	return different <= 1
}
