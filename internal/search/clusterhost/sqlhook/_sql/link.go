// Added to package sql by windtunnel: reports each SQLite statement to the host, in the protocol that the package
// internal/simlib/db/sqlite describes. The methods of a nil session or statement do nothing. The simulation runs one
// goroutine at a time, and nothing here changes shared state across a scheduling point.

package sql

import (
	"bytes"
	"database/sql/driver"
	"fmt"
	"net"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// seededLink is a connection to the host. The prefix "seeded" marks the names that windtunnel adds to package sql.
type seededLink struct {
	conn    net.Conn // nil before the first message, and after an error
	isBusy  bool     // whether a statement's result awaits its reply
	cursors int      // the number of open cursors
}

var (
	seededIdle []*seededLink      // the pool of unused links
	seededOpen []*seededStatement // the queries whose results are not reported yet
)

func seededTakeLink() *seededLink {
	if len(seededIdle) == 0 {
		return &seededLink{}
	}
	l := seededIdle[len(seededIdle)-1]
	seededIdle = seededIdle[:len(seededIdle)-1]
	return l
}

// ask returns the reply to a message. A fault may have cut the link, which must not affect the service.
func (l *seededLink) ask(fields ...string) byte {
	var message []byte
	for _, field := range append(fields, "", "", "", "", "")[:6] {
		field, _, _ = strings.Cut(field, "\x00")
		message = append(append(message, field...), 0)
	}
	var err error
	if l.conn == nil {
		if l.conn, err = net.Dial("tcp", "127.0.0.1:1"); err != nil { // control.SQLitePort, which the host serves
			return 0
		}
	}
	if _, err = l.conn.Write(message); err == nil {
		_, err = l.conn.Read(message[:1])
	}
	if err != nil {
		l.conn.Close()
		l.conn = nil
	}
	return message[0]
}

func seededIsCompared(file string) bool { // whether the host compares the state of this database file
	l := seededTakeLink()
	reply := l.ask("F", file) // F: ask about a file; the reply is Y or N
	seededIdle = append(seededIdle, l)
	return reply != 'N'
}

// seededSession stands for a connection to SQLite.
type seededSession struct {
	inBlock   bool        // whether a transaction block is open
	savepoint string      // the savepoint that has begun the transaction block
	link      *seededLink // set while the session has a transaction block or a cursor
}

// seededStatement is a statement that was announced to the host.
type seededStatement struct {
	session    *seededSession
	link       *seededLink
	sql        string
	began      time.Time
	goroutine  string // the ID of the goroutine that ran a query; empty for other statements
	count      int64  // rows returned or changed
	rows       string // the first rows, as SQL literals
	isReported bool
}

func seededGoroutine() string {
	var stack [32]byte
	return string(bytes.Fields(stack[:runtime.Stack(stack[:], false)])[1])
}

// announce tells the host of a statement, and returns when the host lets it run. flag marks a special BEGIN.
func (s *seededSession) announce(sql string, args []any, flag string) *seededStatement {
	if s == nil {
		return nil
	}
	if len(seededOpen) > 0 {
		own := seededGoroutine()
		if i := slices.IndexFunc(seededOpen, func(q *seededStatement) bool { return q.goroutine == own }); i >= 0 {
			seededOpen[i].end(nil)
		}
	}
	l := s.link
	if l == nil || l.isBusy {
		if l != nil {
			flag = "shared" // the session's transaction is on another link
		}
		l = seededTakeLink()
	}
	l.isBusy = true
	var parameters strings.Builder
	for _, arg := range args {
		named, isNamed := arg.(NamedArg)
		if isNamed {
			arg = named.Value
		}
		parameters.WriteString(named.Name + "=" + seededLiteral(arg) + "\x1f")
	}
	const maxSQL = 32 << 10                                            // The host reads less than this.
	l.ask("Q", sql[:min(len(sql), maxSQL)], parameters.String(), flag) // Q: announce a statement
	return &seededStatement{session: s, link: l, sql: sql, began: time.Now()}
}

func seededLiteral(arg any) string {
	const maxBytes = 1000
	if value, err := driver.DefaultParameterConverter.ConvertValue(arg); err == nil {
		arg = value
	}
	switch v := arg.(type) {
	case nil:
		return "NULL"
	case int64, float64, bool:
		return fmt.Sprint(v)
	case time.Time:
		arg = v.Format("2006-01-02 15:04:05.999999999-07:00")
	case []byte:
		if !utf8.Valid(v) || bytes.ContainsAny(v, "\x00\x1f") {
			return fmt.Sprintf("x'%x'", v[:min(len(v), maxBytes)])
		}
		arg = string(v)
	}
	text := fmt.Sprint(arg)
	return "'" + strings.NewReplacer("'", "''", "\x00", "?", "\x1f", "?").Replace(text[:min(len(text), maxBytes)]) + "'"
}

// opened notes that the statement has a cursor.
func (s *seededStatement) opened() *seededStatement {
	if s != nil {
		s.goroutine = seededGoroutine()
		s.link.cursors++
		seededOpen = append(seededOpen, s)
	}
	return s
}

func (s *seededStatement) noteRow(values []driver.Value) {
	const shown = 3
	if s == nil {
		return
	}
	s.count++
	if s.count <= shown {
		literals := make([]string, len(values))
		for i, v := range values {
			literals[i] = seededLiteral(v)
		}
		s.rows += strings.Join(literals, ", ") + "\x1f"
	}
}

// closed notes that the cursor is closed.
func (s *seededStatement) closed(err error) {
	if s == nil {
		return
	}
	s.link.cursors--
	if !s.isReported {
		s.end(err)
	} else if !s.link.isBusy && s.link.cursors == 0 && (!s.session.inBlock || s.session.link != s.link) {
		s.link.isBusy = true
		s.report("C") // C: the last cursor is closed
	}
}

// end reports the result, and returns when the service may continue.
func (s *seededStatement) end(err error) {
	if s == nil {
		return
	}
	s.isReported, seededOpen = true, slices.DeleteFunc(seededOpen, func(q *seededStatement) bool { return q == s })
	problem := ""
	if err != nil {
		problem = err.Error()
	} else {
		s.session.follow(s.sql) // tracks whether the statement has begun or ended a transaction
	}
	s.report("R", problem, strconv.FormatInt(s.count, 10), s.rows, strconv.FormatInt(int64(time.Since(s.began)), 10))
}

func (s *seededStatement) report(kind string, fields ...string) {
	l, session, state := s.link, s.session, "I" // I: idle; T: in a transaction block; C: a cursor is open
	isOwn := session.link == nil || session.link == l
	switch {
	case session.inBlock && isOwn:
		state, session.link = "T", l
	case l.cursors > 0:
		state = "C"
		if isOwn {
			session.link = l
		}
	case isOwn:
		session.link = nil
	}
	l.ask(append([]string{kind, state}, fields...)...)
	l.isBusy = false
	if state == "I" {
		seededIdle = append(seededIdle, l)
	} else if l.cursors == 0 && state == "C" { // Another goroutine has closed the cursor meanwhile.
		l.isBusy = true
		s.report("C")
	}
}
