package network

import (
	"maps"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/base/tcptime"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// stream is one direction of a connection on a network that simulates TCP's retransmissions. It implements tcptime.Path
// for its sender. It outlives its Conn while it has frames to retransmit. All its times are the times at which frames
// are sent.
type stream struct {
	nw       *Network
	conn     uint64
	from, to *Endpoint
	reverse  *stream
	sender   tcptime.Sender[Frame]

	dial       *Frame  // the stream's SYN, until the response is on its way
	handshake  []Frame // a SYN or its response that was lost, and the frames that wait behind it
	blackHoled bool
	aborted    bool // The socket is gone, and its machine responds with resets.
}

// TimerLabel is the suffix of the labels of the choices about a link's retransmissions.
const TimerLabel = "/timer"

// maxConnectTime is how long a node waits for the response to a SYN.
const maxConnectTime = 127 * time.Second

// findStream returns the stream on which a node sends, or nil.
func (nw *Network) findStream(conn uint64, from *Endpoint) *stream {
	s := nw.streams[conn]
	if s != nil && s.from != from {
		return s.reverse
	}
	return s
}

// streamsOf returns the streams on which a node sends, in the order of their connections.
func (nw *Network) streamsOf(n *Endpoint) (all []*stream) {
	for _, id := range slices.Sorted(maps.Keys(nw.streams)) {
		if s := nw.findStream(id, n); s.from == n {
			all = append(all, s)
		}
	}
	return all
}

func (nw *Network) addStreams(conn uint64, from, to *Endpoint) *stream {
	a, b := &stream{nw: nw, conn: conn, from: from, to: to}, &stream{nw: nw, conn: conn, from: to, to: from}
	a.reverse, a.sender = b, tcptime.Sender[Frame]{Path: a, Peer: &b.sender}
	b.reverse, b.sender = a, tcptime.Sender[Frame]{Path: b, Peer: &a.sender}
	nw.streams[conn] = a
	return a
}

// sendOnStream sends a frame on its stream. f.At is the time of sending.
func (nw *Network) sendOnStream(from, to *Endpoint, f Frame) {
	defer func(before int64) { nw.sendingAt = before }(nw.sendingAt)
	nw.sendingAt = f.At
	s := nw.findStream(f.Conn, from)
	if s == nil {
		s = nw.addStreams(f.Conn, from, to)
	}
	if f.Kind == shm.FrameDial {
		s.dial = new(f)
		nw.trackConnection(from, to, f)
	}
	s.send(f)
	s.settle()
}

func (s *stream) send(f Frame) {
	switch {
	case s.isDialing(): // The only frame that can follow an unanswered dial ends the connection.
		s.abort()
	case f.Kind == shm.FrameReset: // A reset is never retransmitted.
		s.abort()
		if s.Carries() {
			s.Deliver(f)
		} else {
			s.nw.OnDrop(f, "it is lost")
		}
	case s.aborted:
		s.nw.OnDrop(f, "its connection has ended")
	case len(s.handshake) > 0:
		s.handshake = append(s.handshake, f)
	case f.Kind == shm.FrameDial, f.Kind == shm.FrameAccepted, f.Kind == shm.FrameRefused:
		s.handshake = []Frame{f}
		s.shakeHands(0)
	default:
		s.sender.Send(f)
	}
}

// shakeHands transmits the first frame of the stream, a SYN or its response. If the frame is lost, it is retransmitted
// with backoff, and later frames wait behind it.
func (s *stream) shakeHands(retransmissions int) {
	switch frames := s.handshake; {
	case len(frames) == 0:
	case s.Now()-time.Duration(frames[0].At) >= maxConnectTime:
		s.giveUp()
	case s.carries(frames[0]):
		s.handshake, s.reverse.dial = nil, nil
		s.Deliver(frames[0])
		for _, f := range frames[1:] {
			s.send(f)
		}
	default:
		shortest, longest := tcptime.ConnectBackoff(retransmissions)
		s.After(tcptime.Between(shortest, longest, s.Draw), func() { s.shakeHands(retransmissions + 1) })
	}
}

// isDialing reports whether the stream, which may be nil, has a SYN of which its peer does not know.
func (s *stream) isDialing() bool { return s != nil && s.dial != nil && len(s.handshake) > 0 }

// losePower ends the sender's socket at a power cut. A peer whose SYN has had no response retransmits the SYN.
func (s *stream) losePower() {
	switch peer := s.reverse; {
	case peer.dial == nil:
		s.abort()
	case !peer.isDialing():
		s.from.Pending = slices.DeleteFunc(s.from.Pending, func(f Frame) bool { return f.Conn == s.conn })
		s.handshake, peer.handshake = nil, []Frame{*peer.dial}
		peer.shakeHands(0)
	}
}

// isBusy reports whether the stream, which may be nil, has something to retransmit.
func (s *stream) isBusy() bool { return s != nil && (len(s.handshake) > 0 || !s.sender.IsIdle()) }

// unackedSince returns when the oldest data was written that is not acknowledged, or 0.
func (s *stream) unackedSince() int64 {
	for f := range s.sender.Unacknowledged() {
		if f.Kind == shm.FrameData {
			return f.At
		}
	}
	return 0
}

// settle updates the timeouts of the connection. If the connection has ended, it forgets both streams once they are
// idle.
func (s *stream) settle() {
	if conn := s.nw.conns[s.conn]; conn != nil {
		s.nw.setTimers(conn)
	} else if !s.isBusy() && !s.reverse.isBusy() {
		delete(s.nw.streams, s.conn)
	}
}

// abort ends the socket of the sender, and drops what it has not delivered.
func (s *stream) abort() {
	for _, f := range append(s.handshake, s.sender.Stop()...) {
		f.At = max(f.At, int64(s.Now()))
		s.nw.OnDrop(f, "its connection has ended")
	}
	if s.isDialing() {
		delete(s.nw.conns, s.conn)
	}
	s.dial, s.handshake, s.aborted = nil, nil, true
	if conn := s.nw.conns[s.conn]; conn != nil {
		own, _ := conn.ends(s.from)
		s.nw.abandon(conn, own)
	}
}

// isOrphan reports whether no process has the socket of the sender.
func (s *stream) isOrphan() bool {
	conn := s.nw.conns[s.conn]
	if conn == nil {
		return true
	}
	own, _ := conn.ends(s.from)
	return own.gone
}

// giveUp ends the connection after too many retransmissions. The sender's process, if it has the socket, gets a
// timeout.
func (s *stream) giveUp() {
	if !s.isOrphan() {
		s.nw.Arrive(s.from, Frame{Kind: shm.FrameTimedOut, At: int64(s.Now()), Conn: s.conn, Peer: s.to.Address})
	}
	s.abort()
}

func (s *stream) Now() time.Duration { return time.Duration(max(s.nw.Clock.Now, s.nw.sendingAt)) }

func (s *stream) After(d time.Duration, f func()) (cancel func()) {
	event := s.nw.Clock.At(int64(s.Now()+d), func() {
		if s.nw.findStream(s.conn, s.from) == s { // The stream is gone if the connection or the subtest has ended.
			f()
			s.settle()
		}
	})
	return func() { s.nw.Clock.Cancel(event) }
}

func (s *stream) Draw(n int) int {
	w := s.nw.wire(s.from, s.to)
	if w.timers == nil {
		w.timers = choice.NewStream(choice.Delay, w.delays.Label()+TimerLabel)
	}
	return w.timers.Ask(s.nw.Chooser, n, nil)
}

func (s *stream) Latency() time.Duration { return s.nw.latency(s.from, s.to) }

// Carries draws whether one packet reaches the peer.
func (s *stream) Carries() bool { return s.carries(Frame{}) }

func (s *stream) carries(f Frame) bool {
	stopped, losses := s.nw.applyPartitions(s.from, s.to, f)
	return !stopped && losses == 0 && !s.blackHoled && !s.to.Off
}

func (s *stream) Deliver(f Frame) {
	// The receiver's socket is gone, so drop the frame. A late FrameAccepted still arrives, so that the receiver's
	// machine can respond with a reset.
	if s.reverse.aborted && f.Kind != shm.FrameAccepted {
		s.nw.OnDrop(f, "its connection has ended")
		return
	}
	switch {
	case f.Kind == shm.FrameReset, f.Kind == shm.FrameRefused:
		s.reverse.abort()
		delete(s.nw.conns, s.conn)
	case f.Kind == shm.FrameEnd && s.isOrphan():
		delete(s.nw.conns, s.conn)
	case f.Kind == shm.FrameEnd:
		s.nw.trackConnection(s.from, s.to, f)
	}
	sent := max(f.At, int64(s.Now()))
	f.At = sent + int64(s.Latency())
	s.nw.deliverInOrder(s.from, s.to, f, sent)
}

// Responded is called when the peer's response to a packet gets through. If the peer's socket is gone, that response is
// a reset.
func (s *stream) Responded() {
	if s.reverse.aborted && !s.aborted {
		reset := Frame{Kind: shm.FrameReset, At: int64(s.Now() + s.Latency()), Conn: s.conn, Peer: s.to.Address}
		reset.Event = s.nw.OnSend(s.to, s.from, reset)
		s.reverse.Deliver(reset)
	}
}

// TimedOut is called before each retransmission by the timer.
func (s *stream) TimedOut(retransmissions int) {
	limit := tcptime.MaxRetransmissions
	if s.isOrphan() {
		limit = tcptime.MaxOrphanRetransmissions
	}
	if retransmissions >= limit {
		s.giveUp()
	}
}

// BlackHole makes the current connections of a node to the given peers, or to all peers if none is given, drop all
// frames from now on. It returns the number of these connections.
func (nw *Network) BlackHole(n *Endpoint, peers ...*Endpoint) (count int) {
	for _, s := range nw.streamsOf(n) {
		if !s.blackHoled && (len(peers) == 0 || slices.Contains(peers, s.to)) {
			s.blackHoled, s.reverse.blackHoled = true, true
			s.settle()
			count++
		}
	}
	return count
}

// Move gives a machine that is off another address. Nothing that was sent to the previous address arrives.
func (nw *Network) Move(n *Endpoint, address uint64) {
	nw.BlackHole(n)
	n.Address, n.Pending = address, nil
}
