package nodes

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/dbwire"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Faults of single replies of installed servers. A cut may lose a reply with its connection, and a slow link may stall
// one connection while all others continue. Each client has a stream of choices for each kind of reply.

// The ways in which a reply is lost, as the answers of a choice. 0 is that it arrives.
const (
	lostByReset = iota + 1
	lostByEOF
	lostHalfway
)

// stallTimes reach beyond the usual timeouts of clients.
var stallTimes = [...]time.Duration{20 * time.Millisecond, 200 * time.Millisecond, 2 * time.Second, 12 * time.Second}

// rarity is one in how many first replies of a kind are lost, by class. Later ones are lost less often: a test with
// thousands of statements still makes progress.
var rarity = map[dbwire.ReplyClass]uint64{dbwire.Acknowledge: 3, dbwire.Handshake: 16, dbwire.OtherReply: 24}

const stallRarity = 10

// stall holds the replies of one connection.
type stall struct {
	until int64
	held  []outgoing
}

// disturbReply lets the run decide whether a reply is lost or stalls its connection. It reports whether it is lost.
func (r *guestRunner) disturbReply(conn *guestConn, f frame) (lost bool) {
	d := r.c.disturbed
	if d == nil || conn.stall != nil || !d.reaches(r.node) && !d.reaches(conn.client) {
		return false
	}
	class, name := dbwire.ClassifyReply(dbwire.Protocol(r.guest.Protocol), conn.request, f.data)
	if name == "" {
		return false
	}
	what := fmt.Sprintf("its reply to %s of %s", name, conn.client.name)
	if how := r.drawReplyFault(sim.FaultCut, what, rarity[class], lostHalfway); how != 0 {
		r.loseReply(conn, f, how, what)
		return true
	}
	if length := r.drawReplyFault(sim.FaultSlowLink, what, stallRarity, len(stallTimes)); length != 0 {
		r.stallReply(conn, f, stallTimes[length-1], what)
	}
	return false
}

func (d *disturbance) reaches(n *node) bool { return slices.Contains(d.targets(), n) }

// drawReplyFault returns one of the variants of a fault, from 1, or 0 for none.
func (r *guestRunner) drawReplyFault(kind sim.FaultKind, what string, rarity uint64, variants int) int {
	if !slices.Contains(r.c.disturbed.on, kind.String()) {
		return 0
	}
	stream := r.c.stream(choice.Fault, fmt.Sprintf("%s/%s/%s", r.node.name, kind, what))
	weights := slices.Repeat([]uint32{1}, 1+variants)
	weights[0] = uint32(min((rarity*(2+stream.Draws())/2-1)*uint64(variants), 1<<30))
	return stream.Ask(r.c.Chooser, len(weights), weights)
}

// addReplyFault notes the fault that the latest choice has made.
func (r *guestRunner) addReplyFault(kind sim.FaultKind, at int64, text string) *overlay.Fault {
	fault := &overlay.Fault{Kind: kind.String(), Node: r.node.name, At: sinceEpoch(at), Text: text, Effects: 1}
	r.c.faults = append(r.c.faults, fault)
	if record := r.c.record; record != nil {
		made := &record.choices[len(record.choices)-1]
		made.At, made.Lane, made.Text = fault.At, fault.Node, text
	}
	return fault
}

func (r *guestRunner) loseReply(conn *guestConn, f frame, how int, what string) {
	end := frame{kind: frameEnd, at: f.at, conn: f.conn, peer: f.peer}
	switch how {
	case lostByReset:
		end.kind, what = frameReset, what+" is lost: the connection is reset"
	case lostByEOF:
		what += " is lost: the connection is closed"
	case lostHalfway:
		const withinFirstMessage = 3 // bytes: no message of PostgreSQL or Redis is so short
		f.data = f.data[:min(withinFirstMessage, len(f.data)-1)]
		r.outbox = append(r.outbox, f)
		what += " ends within a message: the connection is closed"
	}
	r.addReplyFault(sim.FaultCut, f.at, what)
	r.outbox, r.lost = append(r.outbox, end), append(r.lost, conn.id)
	delete(r.conns, conn.id)
	delete(r.c.conns, conn.id)
}

func (r *guestRunner) stallReply(conn *guestConn, f frame, length time.Duration, what string) {
	s := &stall{until: f.at + int64(length)}
	conn.stall = s
	fault := r.addReplyFault(sim.FaultSlowLink, f.at, fmt.Sprintf("%s takes %v longer", what, length))
	r.c.disturbed.undo[fault] = func() {
		if conn.stall == s && r.node.process == r.process {
			s.until = min(s.until, max(r.c.now, r.node.ran))
			r.node.next = min(r.node.next, s.until)
		}
	}
}
