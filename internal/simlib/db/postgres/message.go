package postgres

import (
	"encoding/binary"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// The message types of PostgreSQL's protocol, version 3, that matter here. The client sends the send… types, and the
// server sends the got… types. Some letters are used in both directions.
const (
	sendQuery    = 'Q'
	sendParse    = 'P'
	sendBind     = 'B'
	sendDescribe = 'D'
	sendExecute  = 'E'
	sendSync     = 'S'
	sendFlush    = 'H'
	sendCopyData = 'd'
	sendCopyDone = 'c'
	sendCopyFail = 'f'

	gotAuthentication = 'R'
	gotParsed         = '1'
	gotBound          = '2'
	gotNotice         = 'N'
	gotParameterTypes = 't'
	gotColumns        = 'T'
	gotNoData         = 'n'
	gotRow            = 'D'
	gotComplete       = 'C'
	gotEmptyQuery     = 'I'
	gotSuspended      = 's'
	gotCopyIn         = 'G'
	gotError          = 'E'
	gotReady          = 'Z'
)

// idle is the body of gotReady outside of a transaction.
const idle = "I"

// cutMessage removes the first message from a stream. ok is false if the message is incomplete.
func cutMessage(stream *[]byte) (kind byte, body fields, ok bool) {
	b := *stream
	if len(b) < 5 {
		return 0, nil, false
	}
	end := 1 + uint64(binary.BigEndian.Uint32(b[1:]))
	if end < 5 || end > uint64(len(b)) {
		return 0, nil, false
	}
	*stream = b[end:]
	return b[0], b[5:end], true
}

// appendSized appends the body of a message after its length.
func appendSized(b []byte, body string) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(4+len(body))), body...)
}

// fields is the unread rest of a message's body. Reading beyond its end gives zero values.
type fields []byte

func (f *fields) take(n int) []byte { return dbwire.Take(f, n) }
func (f *fields) string() string    { return dbwire.TakeString(f) }

func (f *fields) unsigned(size int) (n uint64) {
	for _, b := range f.take(size) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (f *fields) uint16() int { return int(f.unsigned(2)) }
func (f *fields) int32() int  { return int(int32(f.unsigned(4))) }

// numbers reads a count, and then that many numbers of size bytes each.
func (f *fields) numbers(size int) (all []int) {
	for n := f.uint16(); n > 0 && len(*f) > 0; n-- {
		all = append(all, int(f.unsigned(size)))
	}
	return all
}

// value reads a length and as many bytes. NULL is nil.
func (f *fields) value() []byte {
	size := f.int32()
	if size < 0 {
		return nil
	}
	return append([]byte{}, f.take(size)...)
}

// values reads a row, or the parameters of a statement.
func (f *fields) values() (all [][]byte) {
	for n := f.uint16(); n > 0 && len(*f) > 0; n-- {
		all = append(all, f.value())
	}
	return all
}

// columns reads the names and types of gotColumns.
func (f *fields) columns() (names []string, types []int) {
	const origin, sizeAndFormat = 6, 8 // skipped bytes: table OID and column number; type size, modifier and format
	for n := f.uint16(); n > 0 && len(*f) > 0; n-- {
		names = append(names, f.string())
		f.take(origin)
		types = append(types, f.int32())
		f.take(sizeAndFormat)
	}
	return names, types
}

// errorFields reads gotError: 'M' is the message, 'C' the SQLSTATE, 'P' the position in the statement.
func (f *fields) errorFields() map[byte]string {
	all := map[byte]string{}
	for field := f.string(); field != ""; field = f.string() {
		all[field[0]] = field[1:]
	}
	return all
}
