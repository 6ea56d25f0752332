package dbwire

import (
	"errors"
	"fmt"
	"io"
)

// MySQLSession is a connection to MySQL or MariaDB.
type MySQLSession struct {
	conn     io.ReadWriteCloser
	received []byte
	status   int // It is that of the latest result.
}

// Close logs out, and closes the connection.
func (s *MySQLSession) Close() error {
	_, err := s.conn.Write(appendPackets(nil, 0, []byte{comQuit}))
	return errors.Join(err, s.conn.Close())
}

// InTransaction reports whether a transaction is open.
func (s *MySQLSession) InTransaction() bool { return s.status&statusInTransaction != 0 }

// Query runs one or more statements, and returns the result of each that has rows.
func (s *MySQLSession) Query(sql string) ([]Rows, error) { return s.Run(Query{SQL: sql}) }

// Run is Query for a part of a script.
func (s *MySQLSession) Run(q Query) (results []Rows, err error) {
	if _, err := s.conn.Write(appendPackets(nil, 0, append([]byte{comQuery}, q.SQL...))); err != nil {
		return nil, err
	}
	for completed := 0; ; completed++ {
		rows, err := s.receiveResult()
		if failure, ok := errors.AsType[ServerError](err); ok && q.Line > 0 {
			where := fmt.Sprint("line ", q.Line)
			if completed > 0 {
				where = "after " + where
			}
			return results, ServerError{failure.Code, where + ": " + failure.text}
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
func (s *MySQLSession) receiveResult() (rows Rows, _ error) {
	_, first, err := s.receive()
	if err != nil {
		return Rows{}, err
	}
	if first.begins(headOK) {
		s.status = first.outcome().status
		return Rows{}, nil
	}
	err = s.receiveList(func(body payload) {
		name, _ := body.column(0)
		rows.Columns = append(rows.Columns, name)
	})
	if err != nil {
		return Rows{}, err
	}
	err = s.receiveList(func(body payload) { rows.Values = append(rows.Values, textOf(body.values())) })
	return rows, err
}

// receiveList passes on the messages before the next EOF packet.
func (s *MySQLSession) receiveList(use func(payload)) error {
	for {
		_, body, err := s.receive()
		switch {
		case err != nil:
			return err
		case body.endsRows():
			s.status = body.outcome().status
			return nil
		}
		use(body)
	}
}

// receive returns the next message. An ERR packet is a ServerError.
func (s *MySQLSession) receive() (sequence byte, _ payload, _ error) {
	for {
		sequence, body, ok := cutPacket(&s.received)
		switch {
		case ok && body.begins(headError):
			e := body.error()
			return 0, nil, ServerError{e.state, e.String()}
		case ok:
			return sequence, body, nil
		}
		buffer := make([]byte, 16<<10)
		n, err := s.conn.Read(buffer)
		if n == 0 && err != nil {
			return 0, nil, err
		}
		s.received = append(s.received, buffer[:n]...)
	}
}
