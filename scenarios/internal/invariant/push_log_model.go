package invariant

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/sim/check"
)

// The operations in the history of a job's push log, in which a gate keeps its numbered messages to clients. The gate
// performs startLog, appendPush and dropLog, which return nothing. A client performs readAfter, which returns pushed or
// nothingThere.
type (
	startLog   struct{}
	appendPush struct{ number uint64 }
	dropLog    struct{}
	readAfter  struct{ after uint64 }

	// pushed is one push, or a gap: a message that stands for several pushes which the log has dropped.
	pushed struct {
		from, to uint64
		gap      bool
		digest   uint64
	}
	// nothingThere means that there is no such log, or that it has not reached this number yet.
	nothingThere struct{}
)

func (startLog) String() string     { return "log begins" }
func (a appendPush) String() string { return fmt.Sprintf("push %d is logged", a.number) }
func (dropLog) String() string      { return "log is dropped" }
func (r readAfter) String() string  { return fmt.Sprintf("read after %d", r.after) }
func (nothingThere) String() string { return "nothing there" }

// String describes what was read, for readers of a history.
func (p pushed) String() string {
	if p.gap {
		return fmt.Sprintf("gap %d-%d", p.from, p.to)
	}
	return fmt.Sprintf("push %d (%x)", p.to, p.digest)
}

// loggedUpTo is the model's state. The number of the last push is enough to describe a log, since the content of a push
// never changes.
type loggedUpTo struct {
	last           uint64
	begun, dropped bool
}

// logModel is the model of a log that keeps only its newest pushes, at most bound of them. digests[n-1] is the digest
// of the content of push n.
func logModel(bound uint64, digests []uint64) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return loggedUpTo{} },
		Step: func(state, input, output any) (bool, any) {
			l := state.(loggedUpTo)
			switch in := input.(type) {
			case startLog:
				l.begun = true
				return true, l
			case appendPush:
				l.last++
				return l.begun && in.number == l.last, l
			case dropLog:
				l.dropped = true
				return l.begun, l
			case readAfter:
				return l.reads(in, output, bound, digests), l
			}
			return false, l
		},
		DescribeOperation: func(input, output any) string {
			if output == nil {
				return fmt.Sprint(input)
			}
			return fmt.Sprintf("%v -> %v", input, output)
		},
		DescribeState: func(state any) string { return fmt.Sprintf("%+v", state) },
	}
}

// reads reports whether a read may return this output. Pushes in transit when the log is dropped still arrive.
func (l loggedUpTo) reads(in readAfter, output any, bound uint64, digests []uint64) bool {
	switch out := output.(type) {
	case check.NoAnswer:
		return true
	case nothingThere:
		return !l.begun || l.dropped || l.last < in.after
	case pushed:
		if out.to <= in.after || out.to > l.last {
			return false
		}
		if out.gap { // a late gap from an earlier read may cover more than is missing
			return out.from <= in.after+1 && out.to+bound <= l.last
		}
		next := in.after + 1
		return out.from == next && out.to == next && digests[next-1] == out.digest
	}
	return false
}
