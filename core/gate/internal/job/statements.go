package job

import (
	"cmp"
	"fmt"

	"github.com/windtunnel/windtunnel/core/gate/internal/digest"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// verdict says how a datacenter's result relates to the statement that the gate already has.
type verdict string

const (
	verdictNew        verdict = "new"
	verdictChanged    verdict = "changed"     // a later statement replaces the earlier statement
	verdictDuplicate  verdict = "duplicate"   // identical, resent by the manager: suppressed
	verdictNetwork    verdict = "network"     // identical, even in its count of resends: duplicated by the network
	verdictSuperseded verdict = "superseded"  // earlier than the statement that is held
	verdictConflict   verdict = "conflict"    // the same result number, but different content
	verdictStale      verdict = "stale token" // sent under an earlier fencing token
)

// statement is a datacenter's last result for a workflow. The zero value means that there is none yet.
type statement struct {
	result   protocol.Result
	received bool
}

// merge decides between the current statement and a new result. It keeps the greater by (token, result number,
// digest), even in a conflict, so that all gates that receive the same results keep the same result, in whatever order
// they arrive. held reports whether the new result is kept.
func (s statement) merge(r protocol.Result, token uint64) (after statement, v verdict, held bool) {
	arrived, byDigest := statement{result: r, received: true}, cmp.Compare(digestOf(s.result), digestOf(r))
	switch order := s.compare(arrived); {
	case r.Token < token:
		return s, verdictStale, false
	case !s.received:
		return arrived, verdictNew, true
	case order == 0 && byDigest == 0 && r.Send == s.result.Send:
		return s, verdictNetwork, false
	case order == 0 && byDigest == 0:
		s.result.Send = max(s.result.Send, r.Send)
		return s, verdictDuplicate, false
	case order == 0 && byDigest < 0:
		return arrived, verdictConflict, true
	case order == 0:
		return s, verdictConflict, false
	case order < 0:
		return arrived, verdictChanged, true
	default:
		return s, verdictSuperseded, false
	}
}

// describe returns a result in one line, for the log message that shows two conflicting results.
func describe(r protocol.Result) string {
	return fmt.Sprintf("%d.%d (sending %d) %v %q, %d attempts, digest %x",
		r.Incarnation, r.Count, r.Send, r.State, r.Error, len(r.Attempts), digestOf(r))
}

// compare orders by token and result number. That number consists of the manager's Incarnation and of Count, which
// rises whenever the statement changes.
func (s statement) compare(t statement) int {
	return cmp.Or(
		cmp.Compare(s.result.Token, t.result.Token),
		cmp.Compare(s.result.Incarnation, t.result.Incarnation),
		cmp.Compare(s.result.Count, t.result.Count),
	)
}

// digestOf returns the digest of a result without its field Send, the number of the transmission.
func digestOf(r protocol.Result) uint64 {
	r.Send = 0
	return digest.Of(&r)
}
