package dbwire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// MySQLUser is the account with which windtunnel itself logs in to a MySQL. It has all privileges and no password, so a
// test may change root as it likes.
const MySQLUser = "windtunnel"

// MySQLSession is a connection to MySQL or MariaDB as MySQLUser.
type MySQLSession struct {
	conn     io.ReadWriteCloser
	received []byte
	status   int // It is that of the latest result.
}

// ConnectMySQL logs in to a database, or to none if that is empty.
func ConnectMySQL(conn io.ReadWriteCloser, database string) (*MySQLSession, error) {
	s := &MySQLSession{conn: conn}
	if _, _, err := s.receive(); err != nil { // Every server has the capabilities that are asked for.
		return nil, err
	}
	for response, sequence := loginRequest(database), byte(0); ; response = nil {
		if _, err := conn.Write(appendPackets(nil, sequence+1, response)); err != nil {
			return nil, err
		}
		number, body, err := s.receive()
		switch sequence = number; {
		case err != nil:
			return nil, err
		case body.begins(headOK):
			return s, nil
		case !body.begins(headEOF): // That switches the plugin. With each, no password is an empty response.
			return nil, errors.New("the server asks for a password")
		}
	}
}

func loginRequest(database string) []byte {
	const (
		capabilities = capLongPassword | capDatabase | capProtocol41 | capTransactions | capSecureLogin |
			capMultiStatements | capMultiResults | capPluginLogin
		maxMessage, utf8mb4, reserved = 1 << 30, 45, 23
	)
	request := binary.LittleEndian.AppendUint32(nil, capabilities)
	request = append(binary.LittleEndian.AppendUint32(request, maxMessage), utf8mb4)
	request = append(request, make([]byte, reserved)...)
	return append(request, MySQLUser+"\x00\x00"+database+"\x00mysql_native_password\x00"...)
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
