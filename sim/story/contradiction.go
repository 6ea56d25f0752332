package story

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/linear"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Limits of what a story shows of a history without an order.
const (
	maxContradictions = 3
	maxOperations     = 8 // for each contradiction
)

// Contradictions returns the part of Text about a history that no order explains. It is empty for other failures.
func (s Story) Contradictions() string {
	var b strings.Builder
	s.contradictions(&b)
	return b.String()
}

// contradictions shows the responses that no order explains, if they are the failure, each with the operations
// that cannot all be true with it. It returns the time of the first of these responses, or the maximum time if
// there is none.
func (s Story) contradictions(b *strings.Builder) (first time.Duration) {
	first = math.MaxInt64
	left, undecided := maxContradictions, ""
	for _, judged := range s.Outcome.Judged {
		if judged.Judgement != explore.NotLinearizable || judged.Name != s.Outcome.Failure.Key {
			continue
		}
		for _, part := range linear.Explain(judged).Parts {
			if part.Broken == nil {
				if !part.Whole {
					undecided = fmt.Sprintf("%d of %d operations have an order; which response "+
						"contradicts them was not found in time\n", len(part.Order), len(part.Operations))
				}
				continue
			}
			left--
			if left < 0 {
				b.WriteString("and more, on the page\n")
				return first
			}
			if op := judged.Operations[part.Broken.Operation]; op.Ending == trace.Returned && op.Ended.World == 0 {
				first = min(first, op.Ended.At)
			}
			contradiction(b, judged, part.Broken)
		}
	}
	if left == maxContradictions {
		b.WriteString(undecided)
	}
	return first
}

func contradiction(b *strings.Builder, judged explore.Judged, broken *linear.Contradiction) {
	fmt.Fprintf(b, "%s\n", oneLine(broken.Describe(judged)))
	table := newTable()
	with := broken.With
	if more := len(with) - maxOperations; more > 0 { // the latest ones are the most informative
		table.row("...", "", "", fmt.Sprintf("and %d before these", more))
		with = with[more:]
	}
	for _, i := range with {
		op := judged.Operations[i]
		text := linear.InputText(op) + ": " + linear.Answered(op)
		if op.Effect != (trace.Stamp{}) && op.Ending == trace.Open {
			text += ", took effect at " + when(op.Effect.At)
		}
		table.row(when(op.Called.At), "to "+answeredAt(op), fmt.Sprintf("client %d", op.Client), text)
	}
	table.write(b)
}

// answeredAt returns the time at which an operation was answered.
func answeredAt(op trace.Operation) string {
	if op.Ending == trace.Returned {
		return when(op.Ended.At)
	}
	return "the end"
}
