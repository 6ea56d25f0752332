package cluster

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
)

// wording has the name of a check, and says how it sends its requests.
type wording struct{ name, how string }

// report fails the test according to a verdict. If nothing could be checked, that fails only the baseline run: in any
// other, a delay or a fault may be the cause.
func (s *serviceCheck) report(w wording, run equivalence.Run, v equivalence.Verdict) {
	s.c.t.Helper()
	name, explanation := w.name+" in "+s.c.t.Name(), w.explain(v)
	if v.Throttled {
		records.Throttled.Send(s.c.t.Name(), "")
	}
	if reporter, ok := s.c.t.(equivalence.Reporter); ok {
		reporter.Report(v, listRequests(s.requests, run.Responses)+explanation)
		return
	}
	switch v.Finding {
	case equivalence.Equivalent:
		if v.Throttled {
			s.c.undecided(name+": throttled", "the service has let in at most one of the requests")
		}
		return
	case equivalence.NoOrder:
	case equivalence.ServerError:
		name += ": server error"
	case equivalence.NoRecovery:
		name += ": no recovery"
	default:
		if !s.baseline || v.Finding == equivalence.Undecidable {
			s.c.undecided(name, strings.TrimSpace(explanation))
			return
		}
		name += ": nothing was checked"
	}
	s.c.broken(name, listRequests(s.requests, run.Responses)+explanation)
	s.c.t.FailNow()
}

func listRequests(requests []Request, responses []equivalence.Response) string {
	var b strings.Builder
	for i, request := range requests {
		fmt.Fprintf(&b, "request %d: %s\n", i+1, request.Name)
		switch responses[i].Outcome {
		case equivalence.Declined:
			fmt.Fprintf(&b, "  is declined: %.200s\n", responses[i].Text)
		case equivalence.Errored, equivalence.Unknown:
			fmt.Fprintf(&b, "  has failed: %.200s\n", responses[i].Text)
		default:
		}
	}
	return b.String()
}

// explain returns the lines that say what a verdict means.
func (w wording) explain(v equivalence.Verdict) string {
	const ignore = "or leave it out with Ignore\n"
	switch v.Finding {
	case equivalence.NoOrder:
		return describeMismatches(v.Mismatches, w.how, describeOrder)
	case equivalence.ServerError:
		return fmt.Sprintf("request %d has a server error %s, but in no serial order, and no fault was injected\n"+
			"after a conflict, the service should repeat its transaction, or decline with the status 409\n",
			v.Request+1, w.how)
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
		return "two serial runs " + describeOrder(v.Mismatches[0].Order) + " have different results\n" +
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

func describeMismatches(mismatches []equivalence.Mismatch, how string, otherwise func(order []int) string) string {
	const maxOrders, maxDifferences = 3, 3
	var b strings.Builder
	for _, m := range mismatches[:min(len(mismatches), maxOrders)] {
		for _, d := range m.Differences[:min(len(m.Differences), maxDifferences)] {
			fmt.Fprintln(&b, d.Describe(how, otherwise(m.Order)))
		}
		if len(m.Differences) > maxDifferences {
			fmt.Fprintf(&b, "  and at least %d more\n", len(m.Differences)-maxDifferences)
		}
	}
	return b.String()
}

func describeOrder(order []int) string {
	var numbers []string
	for _, i := range order {
		numbers = append(numbers, fmt.Sprint(i+1))
	}
	switch len(order) {
	case 0:
		return "without any request"
	case 1:
		return "after request " + numbers[0] + " alone"
	}
	return "in the order " + strings.Join(numbers, ", ")
}
