package narrative

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// redisRun returns a run in which app sends a command each millisecond. A command that ends in "!" gets no reply.
func redisRun(commands ...string) overlay.Result {
	g, r := overlay.Guest{Node: "cache", Program: "Redis", Version: "7.0.15", Protocol: "redis"}, overlay.Result{}
	for i, command := range commands {
		at, id := time.Duration(i+1)*time.Millisecond, uint64(i+1)
		command, lost := strings.CutSuffix(command, "!")
		g.Traffic = append(g.Traffic, overlay.Segment{Conn: id, Client: "app", Data: []byte(command + "\r\n"), At: at},
			overlay.Segment{Conn: id, Client: "app", Reply: true, Data: []byte(":1\r\n"), At: at, Sent: at})
		r.Trace = append(r.Trace, trace.Event{ID: id, Kind: trace.Send, Lane: "cache", At: at})
		if !lost {
			r.Trace = append(r.Trace, trace.Event{Cause: id, Kind: trace.Deliver, Lane: "app", At: at + 1})
		}
	}
	r.Guests = []overlay.Guest{g}
	return r
}

// statementsText returns the statements in the report of a failure, for a run with the commands and many irrelevant
// later commands.
func statementsText(message string, commands ...string) string {
	for i := range 2 * maxStatements {
		commands = append(commands, fmt.Sprint("LLEN queue", i))
	}
	var b strings.Builder
	failure := &explore.Failure{At: time.Second, Message: message}
	narrator{}.statements(redisRun(commands...), failure).Print(&b)
	return b.String()
}

func TestAReportShowsTheCauseAndNotTheLastStatements(t *testing.T) {
	require.Equal(t, `anomaly: unknown commit: a change has taken effect, but its client has not received the reply
what its databases were asked (2 of 51 statements):
  0.0010s  app#1 → cache  INCR sold  1 (the reply is lost)
  0.0030s  app#2 → cache  INCR sold  1
`, statementsText("too many", "INCR sold!", "INCR seen", "INCR sold"))
	require.Equal(t, `what its databases were asked (1 of 50 statements):
  0.0020s  app → cache  DEL user:7  1
`, statementsText("user:7 is gone", "DEL user:6", "DEL user:7"))
}

func TestAStatementHasTheInnermostLineOfTheModule(t *testing.T) {
	r, module := redisRun("INCR a", "INCR b"), filepath.FromSlash("/shop")
	library := overlay.Frame{File: filepath.FromSlash("/shop/vendor/redis/conn.go"), Line: 1}
	r.Guests[0].Traffic[0].Stack = []overlay.Frame{
		library, {File: filepath.Join(module, "cache.go"), Line: 7}, {File: filepath.Join(module, "main.go"), Line: 9},
	}
	r.Guests[0].Traffic[2].Stack = []overlay.Frame{library}
	test := narrator{Package: gotest.Package{Module: module, Library: filepath.FromSlash("/go/src")}}
	shown := test.statements(r, &explore.Failure{At: time.Second}).Shown
	require.Equal(t, []gotest.Place{{File: "cache.go", Line: 7}, {}}, []gotest.Place{shown[0].Place, shown[1].Place})
}

func TestAReportHasWhatTheTestHasLogged(t *testing.T) {
	const output = `printed
--- FAIL: TestPay (0.01s)
    pay_test.go:3: logged
    pay_test.go:4: it is broken
windtunnel: goroutines that the test has left behind:
FAIL
panic: later
`
	require.Equal(t, []string{"printed", "pay_test.go:3: logged"}, testLog(output, "it is broken"))
}

// wire returns a message of PostgreSQL's wire protocol.
func wire(kind, body string) string {
	return string(binary.BigEndian.AppendUint32([]byte(kind), uint32(4+len(body)))) + body
}

// runOfStatements returns a run that is described by lines such as "1 UPDATE ...". Each line has the number of a
// goroutine of app, and a statement that affects one row. The statements alternate between two connections. The first
// messages of each connection are muted, so reports do not show them.
func runOfStatements(lines ...string) overlay.Result {
	g, r := overlay.Guest{Node: "db", Protocol: "postgres"}, overlay.Result{}
	exchange := func(s overlay.Segment, request, reply string) {
		s.Client, s.At, s.Data = "app", time.Duration(len(g.Traffic)+2)*time.Millisecond/2, []byte(request)
		response, id := s, uint64(s.At)
		response.Reply, response.Sent, response.Data = true, s.At, []byte(reply+wire("Z", "I"))
		g.Traffic = append(g.Traffic, s, response)
		r.Trace = append(r.Trace, trace.Event{ID: id, Kind: trace.Send, Lane: "db", At: s.At},
			trace.Event{Cause: id, Kind: trace.Deliver, Lane: "app", At: s.At + 1})
	}
	for conn := range uint64(2) {
		muted := overlay.Segment{Conn: conn, Muted: true}
		exchange(muted, wire("", "\x00\x03\x00\x00\x00"), "")
		exchange(muted, wire("Q", "DELETE FROM muted\x00"), wire("C", "DELETE 1\x00"))
	}
	for i, line := range lines {
		exchange(overlay.Segment{Conn: uint64(i % 2), Goroutine: uint32(line[0])},
			wire("Q", line[2:]+"\x00"), wire("C", strings.Fields(line)[1]+" 1\x00"))
	}
	r.Guests = []overlay.Guest{g}
	return r
}

func TestReportShowsBothRacingClientsOfTheTableThatTheFailureNames(t *testing.T) {
	r := runOfStatements("1 SELECT * FROM users", "2 SELECT * FROM users", "1 UPDATE users SET seen = 1",
		"2 UPDATE users SET seen = 2", "1 SELECT v FROM stock", "2 SELECT v FROM stock", "2 UPDATE stock SET v = 1",
		"1 UPDATE stock SET v = 1")
	failure := &explore.Failure{At: time.Second, Message: "table stock differs"}
	var relevant []string
	for _, e := range (narrator{}).statementEvents(r, failure) {
		if e.Relevant {
			relevant = append(relevant, e.Text)
		}
	}
	require.Equal(t, []string{
		"app#1: SELECT v FROM stock → SELECT 1", "app#2: SELECT v FROM stock → SELECT 1",
		"app#2: UPDATE stock SET v = 1 → UPDATE 1", "app#1: UPDATE stock SET v = 1 → UPDATE 1",
		"anomaly: lost update: " + dbwire.LostUpdate.Explanation(),
	}, relevant)
	require.Equal(t, 8, narrator{}.statements(r, failure).Total)
}

func TestLongTransactionsKeepTheirConflicts(t *testing.T) {
	long := func(conflicting dbwire.Access) *dbwire.Transaction {
		tx := &dbwire.Transaction{}
		for range 2 * maxStatements {
			tx.Statements = append(tx.Statements, &dbwire.Statement{})
		}
		tx.Statements[1].Access = conflicting
		return tx
	}
	all := []*dbwire.Transaction{long(dbwire.Access{Read: []string{"t"}}), long(dbwire.Access{Written: []string{"t"}})}
	for i, tx := range withFewerStatements(all) {
		require.Equal(t, []*dbwire.Statement{all[i].Statements[0], all[i].Statements[1], all[i].Last()}, tx.Statements)
	}
}

func TestAStatementFromAnotherModuleHasTheLineInThatModule(t *testing.T) {
	place, _ := senderOf(gotest.Package{Module: filepath.FromSlash("/tests"), Library: "go"}, overlay.Segment{
		Module: filepath.FromSlash("/src/shop"),
		Stack: []overlay.Frame{
			{File: filepath.FromSlash("/cache/pq/conn.go")},
			{File: filepath.FromSlash("/src/shop/db/cart.go"), Line: 7},
		},
	})
	require.Equal(t, gotest.Place{File: "shop/db/cart.go", Line: 7}, place)
}
