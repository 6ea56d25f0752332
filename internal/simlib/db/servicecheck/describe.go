package servicecheck

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// ListRequests returns a line for each request, and a further line for each request that has failed in the run.
func (c *Check) ListRequests(run equivalence.Run) string {
	var b strings.Builder
	for i, request := range c.Requests {
		fmt.Fprintf(&b, "request %d: %s\n", i+1, request.Name)
		switch run.Responses[i].Outcome {
		case equivalence.Declined:
			fmt.Fprintf(&b, "  is declined: %.200s\n", run.Responses[i].Text)
		case equivalence.Errored, equivalence.Unknown:
			fmt.Fprintf(&b, "  has failed: %.200s\n", run.Responses[i].Text)
		default:
		}
	}
	return b.String()
}

// Explain returns the lines that say what a verdict means. how is a phrase that says how the requests were sent, such
// as "concurrently".
func Explain(v equivalence.Verdict, how string) string {
	const ignore = "or leave it out with Ignore\n"
	if v.Granted != "" { // names a credential that too many requests have received
		return "more requests succeed than in any serial order, and each gets its own value of " + v.Granted + "\n" +
			describeMismatches(v.Mismatches, how, equivalence.DescribeOrder)
	}
	if v.ExtraSuccess {
		return "more different requests succeed than in any serial order, so the effect of one is lost\n" +
			describeMismatches(v.Mismatches, how, equivalence.DescribeOrder)
	}
	switch v.Finding {
	case equivalence.Equivalent:
		return Doubt(v)
	case equivalence.NoSerialOrder:
		if v.Disclosed != "" { // names the column of a secret
			return "several responses contain a value from " + v.Disclosed + ", which each serial order hands out " +
				"once\n" + describeMismatches(v.Mismatches, how, equivalence.DescribeOrder)
		}
		return describeMismatches(v.Mismatches, how, equivalence.DescribeOrder)
	case equivalence.ServerError:
		return fmt.Sprintf("request %d has a server error %s, but in no serial order, and no fault was injected\n"+
			"after a conflict, the service should repeat its transaction, or decline with the status 409\n",
			v.Request+1, how)
	case equivalence.NoRecovery:
		return fmt.Sprintf("request %d still fails four minutes after the faults, but works in a run without faults\n",
			v.Request+1)
	case equivalence.NoEffect:
		var b strings.Builder
		for i, response := range v.Responses {
			fmt.Fprintf(&b, "the response to request %d is %.200s\n", i+1, response.Text)
		}
		return "the requests change no table, so there is nothing to check\n" + b.String()
	case equivalence.NeverWorks:
		return fmt.Sprintf("request %d never works, not even when the requests are sent one by one: %.200s\n",
			v.Request+1, v.Responses[v.Request].Text)
	case equivalence.UnequalStarts:
		return "the service does not always start from the same state\n" +
			describeMismatches(v.Mismatches, "after one start", func([]int) string { return "after another" }) +
			"make the start function wait until that is settled, " + ignore
	case equivalence.Unstable:
		return "two serial runs " + equivalence.DescribeOrder(v.Mismatches[0].Order) + " have different results\n" +
			describeMismatches(v.Mismatches, "in one", func([]int) string { return "in the other" }) +
			"make that deterministic, " + ignore
	case equivalence.Restless:
		return "these tables do not come to rest: " + strings.Join(v.Tables, ", ") +
			"\nstop what changes each, " + ignore
	case equivalence.Undecidable:
		return "too many rows differ in nothing but fresh values\n"
	default:
		return ""
	}
}

// Doubt says why a run does not count as a pass, although it equals a serial order. It is empty for a pass.
func Doubt(v equivalence.Verdict) string {
	switch {
	case v.MayBeTimeout:
		return "a server error may be a timeout, because a control run that is as slow has one, too; " +
			"raise the timeouts of the service"
	case len(v.Uncompared) > 0:
		return "its requests change only " + strings.Join(v.Uncompared, ", ") + ", which serial runs do not agree on"
	}
	return ""
}

// describeMismatches lists the first differences between a run and some serial orders. how says how the run's requests
// were sent, and otherwise returns the corresponding phrase for an order.
func describeMismatches(mismatches []equivalence.Mismatch, how string, otherwise func(order []int) string) string {
	const maxOrders, maxDifferences = 3, 3
	var b strings.Builder
	for _, m := range mismatches[:min(len(mismatches), maxOrders)] {
		for _, d := range m.Differences[:min(len(m.Differences), maxDifferences)] {
			fmt.Fprintln(&b, d.Describe(how, otherwise(m.Order)))
		}
		if more := len(m.Differences) - maxDifferences; more > 0 && len(mismatches) > 1 {
			fmt.Fprintf(&b, "  and at least %d more %s\n", more, otherwise(m.Order))
		} else if more > 0 {
			fmt.Fprintf(&b, "  and at least %d more\n", more)
		}
	}
	return b.String()
}
