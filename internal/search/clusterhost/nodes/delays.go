package nodes

import (
	"cmp"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// delays draws the delays of installed programs' replies, commits and threads. These happen even if the test asks for
// no faults.
type delays struct {
	run         *Run
	roster      *roster       // the nodes of the cluster
	choices     *choices      // the source of the run's choices
	outcome     *outcome      // records the delays as faults of the run
	repliesLeft int           // how many more replies may be slow
	sum         time.Duration // total of the delays since slow replies have begun
	concurrent  bool          // slow replies are enabled: the test is sending concurrent requests
	conflict    bool          // a database has reported a deadlock, a serialization failure or a violated constraint
}

// draw returns 0 or one of the given lengths. weights[0] is the weight of 0.
func (dl *delays) draw(stream *choice.Stream, weights []uint32, lengths []time.Duration) (delay time.Duration) {
	if answer := stream.Ask(dl.choices.chooser, len(weights), weights); answer > 0 {
		delay = lengths[answer-1]
	}
	dl.sum += delay
	return delay
}

// IsTiming reports whether a kind of fault is a delay that every search has, without being asked for it.
func IsTiming(kind string) bool { return kind == slowReply || kind == slowCommit }

// Slow replies: two requests to a service race if one request stops between two of its statements while the other
// request continues. Delays of goroutines seldom do that: they are short, and most fall into the service's start.

// slowReply is the kind of these faults. cluster.SerialEquivalence, which compares concurrent requests with their
// serial orders, enables them while its requests are under way.
const slowReply = "slow reply"

// slowReplyDelays let the other request open a connection, finish a few statements, finish many, or outlast a lease.
var slowReplyDelays = [...]time.Duration{
	5 * time.Millisecond, 20 * time.Millisecond, 200 * time.Millisecond, time.Second,
}

// slowReplyRarities has the values of N for "one reply in N is slow". Each run draws one value, because a request may
// have 2 or 200 replies.
var slowReplyRarities = [...]uint32{3, 6, 24}

const maxSlowReplies = 3

func (dl *delays) beginSlowReplies() {
	dl.repliesLeft, dl.sum, dl.concurrent, dl.conflict = maxSlowReplies, 0, true, false
}

// endSlowReplies returns for how long the run may have delayed a request, apart from short delays of goroutines.
func (dl *delays) endSlowReplies() control.Reply {
	delayed := dl.sum
	// A kind above MaxStall is a long delay. All long delays are listed in Test.Delays, and none is drawn from a seed,
	// so a replay gets the same sum.
	for _, d := range dl.run.Test.Delays {
		if d.Kind > overlay.MaxStall {
			delayed += d.Kind.Stall()
		}
	}
	dl.repliesLeft, dl.sum, dl.concurrent = 0, 0, false
	return control.Reply{Delayed: delayed, Order: control.Order{Conflict: dl.conflict}}
}

func (dl *delays) drawReplyDelay(r reply) time.Duration {
	weights := []uint32{0, 1, 2, 3, 2}
	weights[0] = 8 * (slowReplyRarities[dl.run.Test.Seed%uint64(len(slowReplyRarities))] - 1)
	if r.class == dbwire.Handshake { // A slow handshake only makes a request begin later.
		weights[0] *= 4
	}
	label := fmt.Sprintf("slow reply/%s>%s %s", r.server.Name, r.client.Name, r.name+r.shape)
	delay := dl.draw(dl.choices.stream(choice.Fault, label), weights, slowReplyDelays[:])
	if delay > 0 {
		dl.outcome.addChosenFault(slowReply, r.server, r.At, fmt.Sprintf("its %v takes %v longer", r, delay))
	}
	return delay
}

// Slow commits: computing takes no virtual time, so a statement outside of a transaction block would be atomic. On a
// real server, other statements run between its snapshot and the end of its commit. Within a block, COMMIT is a
// separate request, so the latency of the network already leaves that gap.

// slowCommit is the kind of these faults. A test does not have to ask for them.
const slowCommit = "slow commit"

// commitDelays are the times of an fsync, on an idle and on a busy disk. The second is long enough to open a
// connection.
var commitDelays = [...]time.Duration{2 * time.Millisecond, 20 * time.Millisecond}

// commitState is what slow commits need to know of a connection.
type commitState struct {
	*dbwire.Database
	inBlock bool // the connection is within a transaction block
	// The latest two requests. A statement's text is in the latest, or in the previous request if that prepared it.
	latest, previous []byte
}

func (s *commitState) noteRequest(data []byte) { s.latest, s.previous = data, s.latest }
func (s *commitState) noteReply(data []byte)   { _, s.inBlock = s.StateAfter(data) }

// shape returns an 8-bit hash of the latest statement without its values.
func (s *commitState) shape() uint8 {
	return uint8(choice.HashString(0, cmp.Or(s.Shape(s.latest), s.Shape(s.previous))))
}

// mayDelayCommit reports whether the commit of the next request on a connection may be slow. It may not in the replay
// of a failure that was stored with the first or second version of the simulated machine (hasModelUpToSecond).
func (dl *delays) mayDelayCommit(s *commitState) bool {
	return s.SlowCommits && !s.inBlock && !dl.run.hasModelUpToSecond() && !dl.roster.finished &&
		(!dl.roster.hidesGuests || dl.concurrent)
}

// drawCommitDelay lets the run decide how long a commit takes that begins at a moment. The first commit of each
// statement of a client is slow in half of the runs, and later commits less often.
func (dl *delays) drawCommitDelay(server, client *node, s *commitState, at int64) time.Duration {
	stream := dl.choices.stream(choice.Fault, fmt.Sprintf("commit/%s>%s %02x", client.Name, server.Name, s.shape()))
	weights := []uint32{4 * uint32(min(1+stream.Draws(), 1<<20)), 1, 3}
	// While a check repeats requests many times, it mutes the cluster: reports leave out the traffic of guests
	// (control.Mute). Each repetition needs the same chance of a slow commit, so do not lower the probability for later
	// commits.
	if dl.roster.hidesGuests {
		weights[0] = 4
	}
	// Tests that expect a server on localhost assume that it is idle, so use only the short delay.
	if dl.run.hasLocalServers(dl.roster.test) {
		weights = []uint32{weights[0], 4}
	}
	delay := dl.draw(stream, weights, commitDelays[:])
	if delay > 0 {
		text := fmt.Sprintf("its commit of a statement of %s takes %v", client.Name, delay)
		dl.outcome.addChosenFault(slowCommit, server, at, text)
	}
	return delay
}

// Delayed threads: a thread or process of an installed program would handle a whole request before the next request
// arrives. A delay before a system call lets another thread overtake it.

// threadDelayTimes range from the usual latency of the network to the time for handling a request that uses the
// network.
var threadDelayTimes = [...]time.Duration{100 * time.Microsecond, 2 * time.Millisecond, 20 * time.Millisecond}

// drawThreadDelay draws the delay of a thread before a system call; class names the kind of that call. A quarter of the
// node's first calls are delayed, and later calls less and less often.
func (dl *delays) drawThreadDelay(n *node, class fmt.Stringer, task int32, at int64) time.Duration {
	if dl.roster.finished || dl.roster.hidesGuests {
		return 0
	}
	const frequent = 16 // the number of calls after which delays become rarer by one step
	stream := dl.choices.stream(choice.Fault, "delay/"+n.Name)
	delay := dl.draw(stream, []uint32{12 * uint32(1+stream.Draws()/frequent), 1, 2, 1}, threadDelayTimes[:])
	if delay > 0 {
		text := fmt.Sprintf("its thread %d is delayed by %v before %v", task, delay, class)
		dl.outcome.addChosenFault(DelayedThread, n, at, text)
	}
	return delay
}
