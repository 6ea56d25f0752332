package nodes

import (
	"cmp"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// This file has slow commits. Computing takes no virtual time, so a statement outside of a transaction block would be
// atomic. On a real server, others run between its snapshot and the end of its commit. Within a block, the latency of
// the network leaves that gap already.

// slowCommit is the kind of these faults. A test does not have to ask for them.
const slowCommit = "slow commit"

// commitDelays are the times of an fsync, on an idle and on a busy disk. The second spans the opening of a connection.
var commitDelays = [...]time.Duration{2 * time.Millisecond, 20 * time.Millisecond}

// commitState is what slow commits need to know of a connection to PostgreSQL.
type commitState struct {
	inBlock bool
	// A statement may be named in the latest request, or in the previous one that has prepared it.
	latest, previous []byte
}

func (s *commitState) noteRequest(data []byte) { s.latest, s.previous = data, s.latest }
func (s *commitState) noteReply(data []byte)   { s.inBlock = dbwire.EndsInTransaction(data) }

// shape returns one of a bounded set of numbers for the latest statement, whatever its values are.
func (s *commitState) shape() uint8 {
	return uint8(choice.HashString(0, cmp.Or(dbwire.StatementShape(s.latest), dbwire.StatementShape(s.previous))))
}

// mayDelayCommit reports whether the commit of the next request on a connection may be slow.
func (c *cluster) mayDelayCommit(server *node, s *commitState) bool {
	return server.program.Guest.Kind == control.Postgres && !s.inBlock && !c.hasSecondModel() && !c.guests.muted &&
		!c.finished
}

// drawCommitDelay lets the run decide how long a commit takes that begins at a moment. The first one of each statement
// of a client is slow in half of the runs, and later ones less often.
func (c *cluster) drawCommitDelay(server, client *node, s *commitState, at int64) time.Duration {
	stream := c.stream(choice.Fault, fmt.Sprintf("commit/%s>%s %02x", client.name, server.name, s.shape()))
	weights := []uint32{4 * uint32(min(1+stream.Draws(), 1<<20)), 1, 3}
	if c.hasLocal(c.test) { // Such tests were written for a server that is close and idle.
		weights = []uint32{weights[0], 4}
	}
	answer := stream.Ask(c.Chooser, len(weights), weights)
	if answer == 0 {
		return 0
	}
	delay := commitDelays[answer-1]
	c.slowReplies.delayed += delay
	text := fmt.Sprintf("its commit of a statement of %s takes %v", client.name, delay)
	fault := &overlay.Fault{Kind: slowCommit, Node: server.name, At: sinceEpoch(at), Text: text, Effects: 1}
	c.faults = append(c.faults, fault)
	c.record.chose(fault)
	return delay
}
