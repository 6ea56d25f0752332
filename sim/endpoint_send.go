package sim

import "github.com/windtunnel/windtunnel/core"

// sendOn sends on a connection that this side considers open.
//
//go:norace
func (e *endpoint) sendOn(side *conn, to core.Address, m core.Message, fault sendFault) error {
	if side.pending[m.Class] >= side.link.current.Queue || fault == fullQueue {
		return notDelivered(to, core.ErrQueueFull)
	}
	p := e.net.newPacket()
	p.link, p.to, p.from = side.link, side.other, core.Address(e.name)
	e.net.setMessage(p, m, e.node)
	side.append(p)
	side.pending[p.class]++
	side.keepAlive.sent = true
	if side.broken {
		e.net.drop(p, DropBroken)
		if e.net.config.Realistic {
			side.sendFrame(frameLost) // The peer may respond to this frame with a TCP reset.
		} else {
			side.resetIfRebooted()
		}
		return nil
	}
	outcome := side.link.drawReset()
	verdict := e.net.applyRules(p)
	if fault == lateMessage {
		p.delay = max(p.delay, e.net.world.injector.MaxDelay)
	}
	switch {
	case verdict.decision == dropped:
		e.net.drop(p, DropRule)
		side.resetAt(loseNone)
		return nil
	case outcome == sendLost, fault == resetBeforeArrival:
		e.net.drop(p, DropTail)
		side.resetAt(loseTail)
	case outcome == sendArrives, fault == resetAfterArrival:
		side.link.send(p)
		side.resetAt(loseNone)
	default:
		side.link.send(p)
		return nil
	}
	return &core.SendError{To: to, Cause: errReset}
}

// resetIfRebooted is called after a send on a broken connection. A machine that has rebooted since the connection was
// made does not know it, and responds with a reset.
//
// A search always draws the reset. It is a recorded choice only so that a failure file without that choice still
// replays the same run.
func (e *conn) resetIfRebooted() {
	peer, l := e.other.endpoint, e.link
	now := peer.node.host
	if e.isReset || now.state != hostUp || now == peer.host && now.boots == peer.boots || !l.passes() {
		return
	}
	stream := l.faultStream(&l.streams.reboot, "reboot")
	answer := l.net.choose(stream, 2, []uint32{0, 1})
	l.describeChoice(stream, answer, "is reset by the machine that has rebooted", nil)
	if answer == 1 {
		e.isReset = true
		e.sendBreakNotice()
	}
}

// resetOutcome says whether a message arrives although its connection breaks during Send: the sender cannot know.
type resetOutcome uint8

const (
	noReset resetOutcome = iota
	sendArrives
	sendLost
)

func (l *link) drawReset() resetOutcome {
	rate := l.current.Reset
	if rate == 0 {
		return noReset
	}
	l.net.weights = [...]uint32{uint32(2 * (perMille - rate)), uint32(rate), uint32(rate)}
	stream := l.faultStream(&l.streams.reset, "reset")
	answer := l.net.choose(stream, len(l.net.weights), l.net.weights[:])
	l.describeChoice(stream, answer, "breaks its connection in the middle of a send", nil)
	if answer != 0 {
		l.countAffected(func(e *effect) bool { return e.resets })
	}
	return resetOutcome(answer)
}

// resetAt breaks the connection in the middle of a Send. This side notices it at once. loss says whether the last
// packets that this side has sent, the tail, are lost.
func (e *conn) resetAt(loss tailLoss) {
	e.breakConnection(loss, loseTail)
	e.other.sendBreakNotice()
	e.noticeBreak()
}

// sendDatagram sends without a connection. `to` is an address, or the name of a node that has sent to this one.
func (e *endpoint) sendDatagram(to core.Address, m core.Message) error {
	addr := to
	if hostOf(to) == "" {
		addr = e.replies[to]
		if addr == "" {
			return notDelivered(to, unreachable(to, "not connected"))
		}
	}
	l := e.net.link(Link{e.node.name, hostOf(addr)})
	if l.datagrams[m.Class] >= l.current.Queue {
		return notDelivered(to, core.ErrQueueFull)
	}
	p := e.net.newPacket()
	p.link, p.addr, p.from, p.reply = l, addr, core.Address(e.name), e.addr
	e.net.setMessage(p, m, e.node)
	if e.net.applyRules(p).decision == dropped {
		l.datagrams[p.class]++
		e.net.drop(p, DropRule)
		return nil
	}
	l.sendDatagram(p)
	return nil
}

// setMessage sets a packet's message, and records the send in the trace.
func (n *network) setMessage(p *packet, m core.Message, sender *Node) {
	p.class, p.body = m.Class, n.memory.copy(m.Body)
	p.value = n.world.current.sends
	if !p.link.hasSent {
		n.noteContact(p.link)
	}
	n.stats.Sent++
	n.traceSend(p, sender)
}

// applyRules applies the rules to a packet.
func (n *network) applyRules(p *packet) Verdict {
	p.delay = -1
	if len(n.rules) == 0 {
		return Verdict{}
	}
	kind := "tcp"
	if p.to == nil {
		kind = "udp"
	}
	n.world.callbackDepth++
	verdict := judgePacket(n.rules, Packet{Link: p.link.key, Network: kind, Class: p.class, Body: p.body})
	n.world.callbackDepth--
	if verdict.decision == delayed {
		p.delay = verdict.delay
	}
	return verdict
}
