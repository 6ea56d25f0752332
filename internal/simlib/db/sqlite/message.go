// Package sqlite makes the statements of SQLite, which runs within a service, look like the traffic of a server.
//
// A hook in the service announces each statement to a Server in the host, runs it, and reports its result. So the
// statements can be ordered, delayed and shown as for PostgreSQL. Go programs have the hook of package sqlhook,
// and other programs have guest/sqlite/hook.c. The Server also reads and restores the file; see Server.Read.
//
// A hook has a pool of links, which are TCP connections to control.SQLitePort of localhost. It keeps a link for a
// transaction or an open cursor, and otherwise for one statement. Each message gets a reply of one byte, and has
// six fields that end with a zero byte:
//
//	F, the path of a database                     Is this the file that is compared? The reply is Y or N.
//	Q, the SQL, its parameters, a flag            The hook runs the statement after the reply.
//	R, a state, an error, a count, rows, a time   The service continues after the reply.
//	C, a state                                    The last cursor of the link is closed.
//
// R follows when the statement has ended, or else before its thread begins another one. The state is T within a
// transaction block, C outside of one while a cursor is open, and otherwise I. The count has the rows that were
// returned or changed, and the time is the statement's duration in ns. Parameters are NAME=LITERAL. The byte 0x1f
// follows each parameter and each row.
//
//simvet:outside it serves the host of a cluster, and tests
package sqlite

import (
	"bytes"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// The kinds of messages.
const fileMessage, queryMessage, resultMessage = "F", "Q", "R"

// The flags of a queryMessage.
const (
	// sharedFlag says that the connection of the statement is in the transaction of another link.
	sharedFlag = "shared"
	// driverFlag says that a driver sends its own form of BEGIN, which may take the write lock.
	driverFlag = "driver"
	// lockFlag marks a BEGIN EXCLUSIVE that the hook has added. A write outside of a transaction holds the exclusive
	// lock only briefly, but another connection without a busy timeout fails meanwhile. The hook takes the lock in a
	// separate statement, so that the search can run other statements while it is held.
	lockFlag = "lock"
)

// The states of a link: within a transaction block, and idle.
const inBlock, isIdle = "T", "I"

// The replies. yesReply and noReply respond to a fileMessage, and proceedReply to a queryMessage. conflictReply
// responds to the result of a statement for which result.isConflict is true, and doneReply to any other result.
const (
	yesReply, noReply, proceedReply = 'Y', 'N', '>'
	doneReply, conflictReply        = '.', '!'
)

// message has the fields of a hook's message. The first field is its kind, and decides what the others mean.
type message [6]string

// cutMessage removes the first message from a stream. ok is false if the message is incomplete.
func cutMessage(stream *[]byte) (m message, ok bool) {
	rest := *stream
	for i := range m {
		var field []byte
		if field, rest, ok = bytes.Cut(rest, []byte{0}); !ok {
			return m, false
		}
		m[i] = string(field)
	}
	*stream = rest
	return m, true
}

// listOf splits a field in which the byte 0x1f follows each element.
func listOf(field string) []string {
	list := strings.Split(field, "\x1f")
	return list[:len(list)-1]
}

// result is a resultMessage.
type result struct {
	state, problem string // the state of the link, and the statement's error message or ""
	count          int
	rows           []string
	waited         time.Duration // how long the statement has waited for a lock; 0 if it has not
}

func (m message) result() result {
	count, _ := strconv.Atoi(m[3]) // A damaged number counts as 0.
	took, _ := strconv.ParseInt(m[5], 10, 64)
	// Keep only a duration that shows a wait for a lock: the busy handler sleeps for at least a millisecond. A
	// statement that succeeds may also spend a few milliseconds syncing the disk.
	if took < int64(time.Millisecond) || m[2] == "" && took < int64(10*time.Millisecond) {
		took = 0
	}
	return result{m[1], m[2], count, listOf(m[4]), time.Duration(took)}
}

func (r result) cause() dbwire.Cause {
	switch has := func(text string) bool { return strings.Contains(r.problem, text) }; {
	case has("database is locked"):
		return dbwire.Busy
	case has("UNIQUE constraint failed"):
		return dbwire.NotUnique
	case has("FOREIGN KEY constraint failed"):
		return dbwire.NoParent
	}
	return 0
}

// isConflict reports whether the statement has failed because of a concurrent statement, and not by a timeout.
func (r result) isConflict() bool {
	return r.cause() == dbwire.Busy && r.waited == 0 || strings.Contains(r.problem, "constraint failed")
}
