package equivalence

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
)

// refuses reports whether a response says that its request was not carried out: by a status from 400 to 499, or in its
// body, as GraphQL and JSON-RPC do.
func (r Response) refuses() bool {
	var body struct{ Error, Errors, OK, Success json.RawMessage }
	_, text, _ := strings.Cut(r.Text, " ")
	if r.Outcome != Responded || json.Unmarshal([]byte(text), &body) != nil {
		return r.Outcome == Rejected // Rejected: the request is wrong, as with the statuses 400 and 404
	}
	isSet := func(value json.RawMessage) bool {
		empty := []string{"", "null", "false", "0", `""`, "[]", "{}"}
		return !slices.Contains(empty, strings.Join(strings.Fields(string(value)), ""))
	}
	return isSet(body.Error) || isSet(body.Errors) || string(body.OK) == "false" || string(body.Success) == "false"
}

// isConflict reports whether a refusal has a status that blames another request: Precondition Failed, or Locked.
func (r Response) isConflict() bool {
	return r.Status == http.StatusPreconditionFailed || r.Status == http.StatusLocked
}

// withoutRefused revises the verdict NoSerialOrder, which says that no serial order explains the run. The run's data is
// correct after all if it equals the data of a serial order that leaves out some of the refused requests. A refusal
// that is not a conflict, such as a transient 404, is still reported as a response that differs.
func (c *Check) withoutRefused(run Run, orders [][]int, v Verdict) Verdict {
	// A request that every order refuses, such as a login with a wrong password, is never left out: it must have the
	// same effect on the data as in a serial run.
	mayLack := func(i int) bool {
		isAccepted := func(order []int) bool { return !c.serial(order).run.Responses[i].refuses() }
		return !run.Responses[i].comparable() || run.Responses[i].refuses() && slices.ContainsFunc(orders, isAccepted)
	}
	for _, order := range slices.Backward(WithoutFailed(orders, mayLack)) {
		rest, m := run, Mismatch{Order: order}
		rest.Responses = slices.Clone(run.Responses)
		for i, r := range run.Responses {
			if r.comparable() && !slices.Contains(order, i) {
				rest.Responses[i].Outcome = Declined // A declined request must have no effect.
				if !r.isConflict() {
					m.Differences = append(m.Differences, Difference{Request: i + 1, Actual: r.Text, Expected: "none"})
				}
			}
		}
		switch {
		case slices.Equal(rest.Responses, run.Responses):
		case !c.matches(rest, c.serial(order), 1) && !c.matchesWithTime(rest, c.serial(order)):
		case m.Differences == nil:
			return Verdict{}
		case !v.OnlyResponses():
			v.Mismatches = slices.Insert(v.Mismatches, 0, m)
		}
	}
	return v
}
