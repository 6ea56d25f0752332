package attribution

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// message is what one instance of the service has sent or received. This file infers which HTTP request each database
// statement and reply belongs to. The driver is the program that sends the HTTP requests, and an arrival is a message
// that the service has received.
type message struct {
	nodes.Transfer
	isHTTP  bool // a part of a request of the driver, or of its response
	request int  // the request's number from 1, or 0 if unknown; known from the beginning if isHTTP
}

// link has the indexes of two messages that seem to belong to one request.
type link [2]int

// evidence has the links between the messages of an instance. The kinds of links are listed from the strongest down.
type evidence struct {
	messages  []message
	exchanges []exchange
	askers    map[int]uint64           // for each arrival: the thread that awaits the reply, or serves the request
	asks      map[uint64]bool          // the set of threads that send statements
	pools     map[*dbwire.Database]int // the number of connections in use to each database

	replies []link // a statement and its reply
	direct  []link // an arrival, and the only message that is sent at that moment
	helpers []link // messages of a thread that writes no response
	forks   []link // an arrival, and any message that is sent at that moment, which may be another request's
	gaps    []link // the only arrival that caused no send at once, and what its thread sends after a sleep
	// migrates says that one thread continues the work of another, as in an asynchronous runtime.
	migrates bool
}

// attribute sets the field request of the messages of an instance, which are sorted by time.
func attribute(messages []message) {
	e := &evidence{
		messages: messages, askers: map[int]uint64{}, asks: map[uint64]bool{}, pools: map[*dbwire.Database]int{},
	}
	e.findExchanges()
	e.linkThreads()
	e.linkReplies()
	e.linkMoments()
	if e.migrates {
		e.spread(true, e.replies, e.direct, e.forks)
		return
	}
	e.followHandlers()
	kinds := [][]link{e.replies, e.direct, e.helpers, e.forks, e.gaps}
	for i := range kinds {
		e.spread(false, kinds[:i+1]...)
	}
}

// exchange is a request of the driver, by the indexes of its arrival and of the beginning of its response.
type exchange struct {
	arrival, response int
	thread            uint64 // the thread that writes the response, or 0 if none does
}

func (e *evidence) findExchanges() {
	byConn := map[uint64]int{}
	for i, m := range e.messages {
		switch at, known := byConn[m.Conn]; {
		case !m.isHTTP:
		case !known:
			byConn[m.Conn], e.exchanges = len(e.exchanges), append(e.exchanges, exchange{i, len(e.messages), 0})
		case m.Sent && e.exchanges[at].thread == 0:
			x := &e.exchanges[at]
			x.response, x.thread, e.askers[x.arrival] = i, m.Thread, m.Thread
		}
	}
}

// followHandlers attributes to a request the statements of the thread that has written its response, and of that
// thread's children. It does not if the thread may have served other requests meanwhile.
func (e *evidence) followHandlers() {
	for _, x := range e.exchanges {
		arrival := e.messages[x.arrival]
		isShared := x.thread == 0 || slices.ContainsFunc(e.exchanges, func(y exchange) bool {
			return y != x && (y.thread == x.thread || y.thread == 0 && !arrival.IsGoroutine) &&
				y.arrival < x.response && x.arrival < y.response
		})
		for i := x.arrival; i < x.response && !isShared; i++ {
			if m := &e.messages[i]; m.Sent && !m.isHTTP && (m.Thread == x.thread || m.Parent == x.thread) {
				m.request = arrival.request
			}
		}
	}
}

// linkThreads fills e.helpers: it links consecutive sent messages of each thread that writes no response.
func (e *evidence) linkThreads() {
	responds, latest := map[uint64]bool{0: true}, map[uint64]int{}
	for _, x := range e.exchanges {
		responds[x.thread] = true
	}
	for i, m := range e.messages {
		if m.Sent && !responds[m.Thread] {
			if previous, ok := latest[m.Thread]; ok {
				e.helpers = append(e.helpers, link{previous, i})
			}
			latest[m.Thread] = i
		}
	}
}

// linkReplies pairs statements with replies. Only Redis clients have several requests in flight on one connection.
func (e *evidence) linkReplies() {
	// For each connection, the statements that await a reply. The last statement stays, because its reply may have
	// several parts.
	awaited := map[uint64][]int{}
	answered := map[uint64]bool{}
	for i, m := range e.messages {
		switch queue := awaited[m.Conn]; {
		case m.isHTTP:
		case m.Sent:
			if queue == nil {
				e.pools[m.Database]++
			}
			if answered[m.Conn] || m.Database.Kind == "" || m.Database.SQL {
				queue = nil
			}
			awaited[m.Conn], answered[m.Conn], e.asks[m.Thread] = append(queue, i), false, m.Thread != 0
		case queue != nil:
			e.replies, e.askers[i] = append(e.replies, link{queue[0], i}), e.messages[queue[0]].Thread
			awaited[m.Conn], answered[m.Conn] = queue[min(1, len(queue)-1):], len(queue) == 1
		}
	}
}

// moment has the indexes of the messages with the same time, at most one for each direction of a connection.
type moment struct{ arrived, sent []int }

func (e *evidence) moments() (all []moment) {
	const maxTicks = 20 * time.Microsecond // The clock of a Go program advances a little whenever it is read.
	for i, m := range e.messages {
		before := e.messages[max(i-1, 0)]
		if pause := m.At - before.At; i == 0 || pause > maxTicks || pause > 0 && !m.IsGoroutine {
			all = append(all, moment{})
		}
		list := &all[len(all)-1].arrived
		if m.Sent {
			list = &all[len(all)-1].sent
		}
		if len(*list) > 0 && before.Conn == m.Conn && before.Sent == m.Sent && before.Thread == m.Thread {
			e.direct = append(e.direct, link{i - 1, i})
		} else {
			*list = append(*list, i)
		}
	}
	return all
}

// pairs links the messages that arrive at one moment to the sent messages that they may have caused. An installed
// program gets one frame at a time, so equally many arrivals and sends are paired in order.
func (e *evidence) pairs(now moment) (all []link) {
	for i, sent := range now.sent {
		if len(now.arrived) == 1 && sent > now.arrived[0] {
			all = append(all, link{now.arrived[0], sent})
		} else if len(now.arrived) == len(now.sent) && !e.messages[sent].IsGoroutine {
			all = append(all, link{now.arrived[i], sent})
		}
	}
	return all
}

// linkMoments links arrivals to the messages that are sent at the same moment, or after a sleep.
func (e *evidence) linkMoments() {
	// If the service sends nothing in reaction to an arrival, a request has begun to wait, as for a timer, a lock or a
	// connection. waiting counts these requests. If only one waits, sole is the index of its arrival, if known.
	waiting, sole := 0, -1
	for _, now := range e.moments() {
		for _, l := range e.pairs(now) {
			if waiting > 0 && e.mayPassConnection(l) {
				sole = -1
			} else {
				e.linkPair(l, len(now.arrived) == len(now.sent))
			}
		}
		if len(now.arrived) == 0 && sole >= 0 && !e.changesThread(link{sole, now.sent[0]}) {
			e.gaps = append(e.gaps, link{sole, now.sent[0]})
		}
		if more := len(now.arrived) - len(now.sent); waiting == 0 && more == 1 && len(now.sent) == 0 {
			waiting, sole = 1, now.arrived[0]
		} else if more != 0 {
			waiting, sole = max(waiting+more, 0), -1
		}
	}
}

// linkPair records a link from an arrival to a message that is sent at the same moment. isOnly says that the moment has
// as many arrivals as sends, so that this is the only send that the arrival has caused.
func (e *evidence) linkPair(l link, isOnly bool) {
	e.forks = append(e.forks, l)
	if isOnly && !e.changesThread(l) {
		e.direct = append(e.direct, l)
	} else if isOnly && !e.messages[l[1]].IsGoroutine {
		e.migrates = true
	}
}

// changesThread reports whether an arrival is awaited by one thread and followed by a message of another thread, and
// both threads send statements.
func (e *evidence) changesThread(l link) bool {
	from, to := e.askers[l[0]], e.messages[l[1]].Thread
	return e.asks[from] && e.asks[to] && from != to
}

// mayPassConnection reports whether a reply may have freed the connection of a pool for a request that was waiting.
func (e *evidence) mayPassConnection(l link) bool {
	reply := e.messages[l[0]]
	return !reply.isHTTP && reply.Conn == e.messages[l[1]].Conn && e.pools[reply.Database] < len(e.exchanges)
}

// spread finds the connected sets of messages that have no request yet, following the given kinds of links. If a set is
// linked to exactly one request, its messages get that request. If unbroken is set, the set must be linked to both a
// received and a sent message of the request.
func (e *evidence) spread(unbroken bool, kinds ...[]link) {
	neighbours, seen := make([][]int, len(e.messages)), make([]bool, len(e.messages))
	for _, l := range slices.Concat(kinds...) {
		neighbours[l[0]], neighbours[l[1]] = append(neighbours[l[0]], l[1]), append(neighbours[l[1]], l[0])
	}
	for first, m := range e.messages {
		if seen[first] || m.request > 0 {
			continue
		}
		set, requests, directions := []int{first}, []int(nil), map[bool]bool{}
		seen[first] = true
		for i := 0; i < len(set); i++ {
			for _, next := range neighbours[set[i]] {
				if other := e.messages[next]; other.request > 0 {
					requests, directions[other.Sent] = append(requests, other.request), true
				} else if !seen[next] {
					set, seen[next] = append(set, next), true
				}
			}
		}
		if len(slices.Compact(requests)) == 1 && (!unbroken || len(directions) == 2) {
			for _, i := range set {
				e.messages[i].request = requests[0]
			}
		}
	}
}
