package attribution

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/eventqueue"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/simlib/db/postgres"
)

// server models a web service whose handlers query a database, sleep, and wait for the connections of a pool. The tests
// infer from its traffic which request has caused each statement.
type server struct {
	threading
	clock   eventqueue.Queue
	random  *rand.Rand
	free    []uint64 // idle connections of the pool
	waiters []func(conn uint64)

	messages []message
	truth    []int // the request that has really caused each message
}

// threading says which threads send the statements of a request, and its response.
type threading struct {
	isGoroutine bool // the threads are goroutines
	thread      func(request int, responds bool, random *rand.Rand) int
}

// note records a message that the server has sent or received, on an HTTP or a database connection.
func (s *server) note(request int, conn uint64, sent, isHTTP bool) {
	m := message{isHTTP: isHTTP, Transfer: nodes.Transfer{
		At: time.Duration(s.clock.Now), Conn: conn, Sent: sent, IsGoroutine: s.isGoroutine, Database: postgres.Database,
	}}
	if sent {
		m.Thread = uint64(1 + s.thread(request, isHTTP, s.random))
	}
	if isHTTP {
		m.request = request
	}
	s.messages, s.truth = append(s.messages, m), append(s.truth, request)
}

// after calls then after a random delay of up to most.
func (s *server) after(most time.Duration, then func()) {
	s.clock.After(time.Duration(1+s.random.Int64N(int64(most))), then)
}

// dispatch gives idle connections to waiting handlers.
func (s *server) dispatch() {
	for len(s.free) > 0 && len(s.waiters) > 0 {
		s.waiters[0](s.free[0])
		s.free, s.waiters = s.free[1:], s.waiters[1:]
	}
}

func (s *server) query(request int, then func()) {
	s.waiters = append(s.waiters, func(conn uint64) {
		s.note(request, conn, true, false)
		s.after(4*time.Millisecond, func() {
			s.note(request, conn, false, false)
			s.free = append(s.free, conn)
			s.dispatch()
			then()
		})
	})
	s.dispatch()
}

func (s *server) handle(request, queries int) {
	switch {
	case s.random.IntN(8) == 0:
		s.after(10*time.Millisecond, func() { s.handle(request, queries) })
	case queries > 0:
		s.query(request, func() { s.handle(request, queries-1) })
	default:
		s.note(request, uint64(request), true, true)
	}
}

// run returns how many statements of two requests are attributed to the right request, to none, and to the wrong
// request.
func (th threading) run(connections int) (right, unknown, wrong int) {
	for seed := range uint64(500) {
		s := &server{threading: th, random: rand.New(rand.NewPCG(seed, 0)), free: []uint64{11, 12}[:connections]}
		for request := 1; request <= 2; request++ {
			s.after(5*time.Millisecond, func() {
				s.note(request, uint64(request), false, true)
				s.handle(request, 2+s.random.IntN(5))
			})
		}
		for s.clock.Next() != eventqueue.Never {
			s.clock.RunNext()
		}
		attribute(s.messages)
		for i, m := range s.messages {
			switch {
			case m.isHTTP || !m.Sent:
			case m.request == s.truth[i]:
				right++
			case m.request == 0:
				unknown++
			default:
				wrong++
			}
		}
	}
	return right, unknown, wrong
}

func TestStatementsGetTheirRequestsInEachKindOfServer(t *testing.T) {
	own := func(request int, _ bool, _ *rand.Rand) int { return request }
	anyOfFour := func(_ int, _ bool, random *rand.Rand) int { return random.IntN(4) }
	helper := func(request int, responds bool, _ *rand.Rand) int {
		if responds {
			return 10 + request
		}
		return request
	}
	for name, test := range map[string]struct {
		threading
		// The percentages of statements that are attributed rightly with two connections, and rightly and wrongly with
		// a single connection. With a single connection, tasks that change threads can look like threads that wait.
		minRight, minRightOfSingle, maxWrongOfSingle int
	}{
		"a goroutine for each request": {threading{true, own}, 100, 100, 0},
		"a thread for each request":    {threading{false, own}, 100, 100, 0},
		"another goroutine responds":   {threading{true, helper}, 95, 95, 0},
		"an event loop":                {threading{false, func(int, bool, *rand.Rand) int { return 0 }}, 95, 50, 0},
		"tasks that change threads":    {threading{false, anyOfFour}, 40, 0, 2},
	} {
		right, unknown, wrong := test.run(2)
		assert.Zero(t, wrong, name)
		assert.GreaterOrEqual(t, 100*right, test.minRight*(right+unknown), name)
		right, unknown, wrong = test.run(1)
		assert.LessOrEqual(t, 100*wrong, test.maxWrongOfSingle*(right+unknown+wrong), name)
		assert.GreaterOrEqual(t, 100*right, test.minRightOfSingle*(right+unknown+wrong), name)
	}
}

func TestAGoroutineWorksForTheHandlerThatHasStartedIt(t *testing.T) {
	// All messages have the same time, so the time is no evidence.
	at := func(conn, thread, parent uint64, request int) message {
		transfer := nodes.Transfer{Conn: conn, Sent: thread != 0, Thread: thread, Parent: parent, IsGoroutine: true}
		transfer.Database = postgres.Database
		return message{transfer, request != 0, request}
	}
	all := []message{
		at(1, 0, 0, 1), at(2, 0, 0, 2), at(3, 21, 20, 0), at(4, 11, 10, 0), at(5, 30, 9, 0), at(1, 10, 9, 1),
		at(2, 20, 9, 2),
	}
	attribute(all)
	assert.Equal(t, []int{2, 1, 0}, []int{all[2].request, all[3].request, all[4].request})
}
