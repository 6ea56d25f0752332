package equivalence

import "slices"

// Two concurrent edits of the same version of a record may both succeed, and leave the same data as a serial order that
// accepts one edit and refuses the other. Only their responses then show that an edit is lost.

// ExceedsSuccesses reports whether more different requests succeed in a run than in any serial order. contents has a
// text for each request. Requests with equal texts count once, because copies of an idempotent request may all succeed.
func (c *Check) ExceedsSuccesses(run Run, contents []string) (bool, error) {
	count := run.countDifferentSuccesses(contents)
	if count < 2 {
		return false, nil
	}
	for _, order := range run.orders() {
		serial := c.serial(order).run
		if serial.mayRefuseByChance() || serial.countDifferentSuccesses(contents) >= count {
			return false, c.err
		}
	}
	return true, c.err
}

func (r Run) countDifferentSuccesses(contents []string) int {
	succeeded := map[string]bool{}
	for i, response := range r.Responses {
		if response.succeeds() {
			succeeded[contents[i]] = true
		}
	}
	return len(succeeded)
}

// orders returns all orders of the run's requests.
func (r Run) orders() [][]int {
	order := make([]int, len(r.Responses))
	for i := range order {
		order[i] = i
	}
	return Permutations(order)
}

// mayRefuseByChance reports whether a serial run does not show how many requests may succeed. For example, a rate limit
// may rightly admit requests that are further apart.
func (r Run) mayRefuseByChance() bool {
	return slices.ContainsFunc(r.Responses, func(r Response) bool { return r.hasUnknownEffect() || r.Throttled() })
}
