package dbwire

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Protocol is what a server speaks. It is empty if that is not known.
type Protocol string

// The protocols.
const (
	Postgres Protocol = "postgres"
	MySQL    Protocol = "mysql" // MariaDB speaks it, too.
	Redis    Protocol = "redis"
)

// ProbeColumn names a column of each query by which windtunnel itself waits for a server. Reports leave these out.
const ProbeColumn = "windtunnel_probe"

// Statement is an SQL statement or a Redis command, with its result.
type Statement struct {
	Text   string // on one line, with the values of its parameters
	Result string // the first rows, the number of changed ones, or the error
	Failed bool
	// At is when it has reached the server, and Done when the server has replied; 0: never. Computing takes no virtual
	// time, so a statement that takes some has waited.
	At, Done time.Duration
	Access

	rows int // that it has returned or changed
}

// describeRows returns the result of a statement that has returned rows, given the first ones.
func (s *Statement) describeRows(first []string) string {
	if s.rows > len(first) {
		return fmt.Sprintf("%d rows: %s ...", s.rows, strings.Join(first, " "))
	}
	return strings.Join(first, " ")
}

// failsWith reports whether the statement has one of some errors: an SQLSTATE of PostgreSQL, or a number of MySQL.
func (s *Statement) failsWith(codes ...string) bool {
	code, _, _ := strings.Cut(strings.TrimPrefix(s.Result, "ERROR "), " ")
	return s.Failed && slices.Contains(codes, strings.TrimSuffix(code, ":"))
}

// Transaction is the statements from BEGIN to COMMIT or from MULTI to EXEC, or one outside of these.
type Transaction struct {
	Protocol       Protocol
	Server, Client string // names of nodes
	Conn           uint64
	Statements     []*Statement // at least one
	Committed      bool
	Isolation      string // its level in PostgreSQL or MySQL: "read committed"; empty if that is not known
	// ReplyLost says that the client has not received the reply to the last statement. The caller sets it.
	ReplyLost bool
	// Goroutine identifies the sender of the first statement within its client, or is 0. The caller sets it.
	Goroutine uint32

	previous *Transaction // This is the latest earlier one with the same Client and Goroutine; see linkGoroutines.
}

// Last returns the last statement.
func (t *Transaction) Last() *Statement { return t.Statements[len(t.Statements)-1] }

// Writes reports whether a statement may change data.
func (t *Transaction) Writes() bool {
	for _, s := range t.Statements {
		if len(s.Written) > 0 {
			return true
		}
	}
	return false
}

// Log collects the transactions of one server. Call its methods in the order of the traffic.
type Log struct {
	Protocol     Protocol
	Server       string
	Isolation    string // the default level of new sessions; empty if it is not known
	Transactions []*Transaction

	decoders map[uint64]decoder
	scripts  map[string]string // of Redis, by SHA-1
	// greetings has what the server has sent before the first request of each connection. MySQL speaks first.
	greetings map[uint64][]byte
}

// A decoder follows one connection.
type decoder interface {
	request(data []byte, at time.Duration)
	reply(data []byte, at time.Duration)
}

// Request takes bytes that a client has sent on a connection.
func (l *Log) Request(conn uint64, client string, data []byte, at time.Duration) {
	if l.decoders == nil {
		l.decoders, l.scripts = map[uint64]decoder{}, map[string]string{}
	}
	if l.decoders[conn] == nil {
		s := session{log: l, conn: conn, client: client, isolation: l.Isolation}
		switch l.Protocol {
		case Postgres:
			l.decoders[conn] = &postgresDecoder{
				session: s, prepared: map[string]*prepared{}, portals: map[string]*portal{},
			}
		case MySQL:
			l.decoders[conn] = newMySQLDecoder(s, l.greetings[conn])
			delete(l.greetings, conn)
		case Redis:
			l.decoders[conn] = &redisDecoder{session: s}
		default:
			return
		}
	}
	l.decoders[conn].request(data, at)
}

// Reply takes bytes that the server has sent on a connection.
func (l *Log) Reply(conn uint64, data []byte, at time.Duration) {
	if d := l.decoders[conn]; d != nil {
		d.reply(data, at)
	} else if l.Protocol == MySQL {
		if l.greetings == nil {
			l.greetings = map[uint64][]byte{}
		}
		l.greetings[conn] = append(l.greetings[conn], data...)
	}
}

// session is what the decoders of all protocols have.
type session struct {
	log               *Log
	conn              uint64
	client            string
	isolation         string       // of the transactions that set none
	open              *Transaction // nil: the next statement begins one
	requests, replies []byte       // not yet whole messages
}

// add appends a statement to the open transaction.
func (s *session) add(statement *Statement) {
	if s.open == nil {
		s.open = &Transaction{Protocol: s.log.Protocol, Server: s.log.Server, Client: s.client, Conn: s.conn}
		s.open.Isolation = s.isolation
		s.log.Transactions = append(s.log.Transactions, s.open)
	}
	s.open.Statements = append(s.open.Statements, statement)
}
