package postgres

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// Session is a connection to PostgreSQL as a user who needs no password.
type Session struct {
	conn     io.ReadWriter
	received []byte
	status   string // the transaction status that the server has last reported
	tag      string // the command tag of the latest statement
}

// Connect logs in to a database as the user postgres.
func Connect(conn io.ReadWriteCloser, database string) (*Session, error) {
	return ConnectAs(conn, "postgres", database)
}

// ConnectAs logs in to a database.
func ConnectAs(conn io.ReadWriter, user, database string) (*Session, error) {
	const version3 = "\x00\x03\x00\x00"
	s := &Session{conn: conn}
	startup := appendSized(nil, version3+"user\x00"+user+"\x00database\x00"+database+"\x00\x00")
	_, err := s.exchange(startup, dbwire.Query{})
	return s, err
}

// Query runs one or more statements, and returns the result of each statement that has rows.
func (s *Session) Query(sql string) ([]dbwire.Rows, error) { return s.Run(dbwire.Query{SQL: sql}) }

// Run is like Query, but takes a dbwire.Query, which may also have its line in an SQL script and the input of a COPY.
func (s *Session) Run(q dbwire.Query) ([]dbwire.Rows, error) {
	if strings.Contains(q.SQL, "\x00") {
		return nil, errors.New("the SQL has a zero byte")
	}
	return s.exchange(appendSized([]byte{sendQuery}, q.SQL+"\x00"), q)
}

// InTransaction reports whether a transaction is open.
func (s *Session) InTransaction() bool { return s.status != idle }

// Tag returns the command tag of the last statement that the latest query has completed, such as "INSERT 0 1".
func (s *Session) Tag() string { return s.tag }

// exchange sends a message, and reads until the server is ready for the next one.
func (s *Session) exchange(message []byte, q dbwire.Query) (results []dbwire.Rows, failure error) {
	s.tag = ""
	if _, err := s.conn.Write(message); err != nil {
		return nil, err
	}
	for {
		kind, body, err := dbwire.Receive(s.conn, &s.received, cutMessage)
		switch {
		case err != nil && failure == nil:
			return nil, err
		case err != nil, kind == gotReady:
			s.status = string(body)
			return results, failure
		case kind == gotAuthentication && body.int32() != 0:
			return nil, errors.New("the server asks for a password")
		case kind == gotError:
			failure = errorOf(body.errorFields(), q)
		case kind == gotCopyIn:
			if _, err := s.conn.Write(copyMessages(q)); err != nil {
				return nil, err
			}
		case kind == gotComplete:
			s.tag = body.string()
		case kind == gotColumns:
			names, _ := body.columns()
			results = append(results, dbwire.Rows{Columns: names})
		case kind == gotRow && len(results) > 0:
			results[len(results)-1].Add(body.values())
		}
	}
}

// copyMessages returns the response to a server that waits for the input of COPY.
func copyMessages(q dbwire.Query) (messages []byte) {
	const maxMessage = 1 << 20
	if !CopiesInput(q) || q.Line == 0 { // Only queries from SplitScript have their input.
		return appendSized([]byte{sendCopyFail}, "use INSERT here\x00")
	}
	for part := range slices.Chunk([]byte(q.Input), maxMessage) {
		messages = appendSized(append(messages, sendCopyData), string(part))
	}
	return appendSized(append(messages, sendCopyDone), "")
}

// errorOf returns the server's error, with its line number if the script has several lines.
func errorOf(e map[byte]string, q dbwire.Query) error {
	text := fmt.Sprintf("%s (SQLSTATE %s)", e['M'], e['C'])
	line := q.Line
	position, err := strconv.Atoi(e['P']) // in characters, from 1
	if runes := []rune(q.SQL); err == nil && position > 0 && strings.Contains(q.SQL, "\n") {
		line = max(line, 1) + strings.Count(string(runes[:min(position-1, len(runes))]), "\n")
	}
	if line > 0 {
		text = fmt.Sprintf("line %d: %s", line, text)
	}
	return dbwire.ServerError{Code: e['C'], Text: text}
}
