package dbwire

import (
	"bytes"
	"io"
)

// Login is an account, and the database in which its sessions begin.
type Login struct{ User, Password, Database string }

// Session is a client's connection to an SQL database.
type Session interface {
	Query(sql string) ([]Rows, error)
	Run(q Query) ([]Rows, error) // like Query, for a part of a script
	InTransaction() bool
}

// Query is SQL that is sent as one message. In PostgreSQL, several statements in it form one transaction.
type Query struct {
	SQL   string
	Line  int    // Line is where it begins in its file, or 0 if it is the whole file.
	Input string // Input has the rows of COPY FROM STDIN.
}

// Rows is the result of a statement, as text. NULL is the text NULL.
type Rows struct {
	Columns []string
	Values  [][]string
}

// Add appends a row in which NULL is nil.
func (r *Rows) Add(values [][]byte) {
	row := make([]string, len(values))
	for i, value := range values {
		row[i] = string(value)
		if value == nil {
			row[i] = "NULL"
		}
	}
	r.Values = append(r.Values, row)
}

// ServerError is an error that an SQL database has reported. Code is its SQLSTATE.
type ServerError struct{ Code, Text string }

func (e ServerError) Error() string { return e.Text }

// Receive appends what it reads from conn to stream, until cut can remove a whole message from stream. It returns the
// two parts that cut returns: the message's leading byte and its body.
func Receive[B ~[]byte](conn io.Reader, stream *[]byte, cut func(*[]byte) (byte, B, bool)) (byte, B, error) {
	for {
		head, body, ok := cut(stream)
		if ok {
			return head, body, nil
		}
		buffer := make([]byte, 16<<10)
		n, err := conn.Read(buffer)
		if n == 0 && err != nil {
			return 0, nil, err
		}
		*stream = append(*stream, buffer[:n]...)
	}
}

// Take removes up to n bytes from the beginning of a message.
func Take[B ~[]byte](b *B, n int) []byte {
	taken := (*b)[:min(max(n, 0), len(*b))]
	*b = (*b)[len(taken):]
	return taken
}

// TakeString removes a string that ends with a zero byte.
func TakeString[B ~[]byte](b *B) string {
	text, rest, _ := bytes.Cut(*b, []byte{0})
	*b = rest
	return string(text)
}
