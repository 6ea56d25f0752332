package mysql

import (
	"errors"
	"fmt"
	"io"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// Session is a connection to MySQL or MariaDB.
type Session struct {
	conn     io.ReadWriteCloser
	received []byte
	status   int // the server's status flags in the latest result
}

// Close logs out, and closes the connection.
func (s *Session) Close() error {
	_, err := s.conn.Write(appendPackets(nil, 0, []byte{comQuit}))
	return errors.Join(err, s.conn.Close())
}

// InTransaction reports whether a transaction is open.
func (s *Session) InTransaction() bool { return s.status&statusInTransaction != 0 }

// Query runs one or more statements, and returns the result of each statement that has rows.
func (s *Session) Query(sql string) ([]dbwire.Rows, error) { return s.Run(dbwire.Query{SQL: sql}) }

// Run is like Query, for a part of an SQL script. If q has a line number, an error of the server names that line.
func (s *Session) Run(q dbwire.Query) (results []dbwire.Rows, err error) {
	if _, err := s.conn.Write(appendPackets(nil, 0, append([]byte{comQuery}, q.SQL...))); err != nil {
		return nil, err
	}
	for completed := 0; ; completed++ {
		rows, err := s.receiveResult()
		if failure, ok := errors.AsType[dbwire.ServerError](err); ok && q.Line > 0 {
			where := fmt.Sprint("line ", q.Line)
			if completed > 0 {
				where = "after " + where
			}
			return results, dbwire.ServerError{Code: failure.Code, Text: where + ": " + failure.Text}
		}
		if err != nil {
			return results, err
		}
		if rows.Columns != nil {
			results = append(results, rows)
		}
		if s.status&statusMoreResults == 0 {
			return results, nil
		}
	}
}

// receiveResult reads the result of one statement. It has no columns if the statement returns no rows.
func (s *Session) receiveResult() (rows dbwire.Rows, _ error) {
	_, first, err := s.receive()
	if err != nil {
		return dbwire.Rows{}, err
	}
	if first.begins(headOK) {
		s.status = first.readOutcome().status
		return dbwire.Rows{}, nil
	}
	err = s.receiveList(func(body payload) {
		name, _ := body.column(0)
		rows.Columns = append(rows.Columns, name)
	})
	if err != nil {
		return dbwire.Rows{}, err
	}
	err = s.receiveList(func(body payload) { rows.Add(body.values()) })
	return rows, err
}

// receiveList passes on the messages before the next EOF packet.
func (s *Session) receiveList(use func(payload)) error {
	for {
		_, body, err := s.receive()
		switch {
		case err != nil:
			return err
		case body.endsRows():
			s.status = body.readOutcome().status
			return nil
		}
		use(body)
	}
}

// receive returns the next message. An ERR packet is a ServerError.
func (s *Session) receive() (sequence byte, body payload, err error) {
	sequence, body, err = dbwire.Receive(s.conn, &s.received, cutPacket)
	if body.begins(headError) {
		e := body.error()
		return 0, nil, dbwire.ServerError{Code: e.state, Text: e.String()}
	}
	return sequence, body, err
}
