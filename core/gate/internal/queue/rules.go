package queue

import "slices"

// Of returns the starts of a job, and whether the job has a target.
func (q *Queue) Of(j *Job) (starts []*Start, hasTarget bool) {
	for _, s := range q.starts {
		if s.Job == j {
			starts = append(starts, s)
		}
	}
	return starts, slices.ContainsFunc(q.holds, func(h hold) bool { return h.job == j })
}
