package postgres

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// deferCommit implements dbwire.Database.DeferCommit: it splits an autocommit statement into its execution and its
// commit. In the extended protocol, a statement outside of a transaction block commits only at the next Sync message,
// and a Flush message makes the server send the result before that. A simple query is translated to the extended
// protocol.
func deferCommit(request []byte) (_ dbwire.Deferred, ok bool) {
	var kinds []byte
	var last fields
	for rest := request; len(rest) > 0; {
		kind, body, ok := cutMessage(&rest)
		if !ok {
			return dbwire.Deferred{}, false
		}
		kinds, last = append(kinds, kind), body
	}
	d := dbwire.Deferred{Commit: newMessage(sendSync, ""), Translate: func(reply []byte) []byte { return reply }}
	switch end := len(kinds) - 1; {
	case end == 0 && kinds[0] == sendQuery:
		const unnamed, none = "\x00", "\x00\x00"
		d.Run = slices.Concat(newMessage(sendParse, unnamed+string(last)+none),
			newMessage(sendBind, unnamed+unnamed+none+none+none), newMessage(sendDescribe, "P"+unnamed),
			newMessage(sendExecute, unnamed+none+none))
		d.Translate = asSimpleReply()
	case end > 0 && slices.Index(kinds, sendExecute) == end-1 && slices.Index(kinds, sendSync) == end &&
		!slices.Contains(kinds, sendQuery) && len(last) == 0:
		d.Run = slices.Clone(request[:len(request)-len(d.Commit)])
	default:
		return dbwire.Deferred{}, false
	}
	d.Run = append(d.Run, newMessage(sendFlush, "")...)
	return d, true
}

func newMessage(kind byte, body string) []byte { return appendSized([]byte{kind}, body) }

// asSimpleReply returns a function that removes the messages that only the extended protocol has. In a reply, only
// notices can come before these messages.
func asSimpleReply() func([]byte) []byte {
	done := false
	return func(rest []byte) (kept []byte) {
		for !done && len(rest) > 0 {
			whole := rest
			if kind, _, _ := cutMessage(&rest); kind != gotParsed && kind != gotBound && kind != gotNoData {
				kept, done = append(kept, whole[:len(whole)-len(rest)]...), kind != gotNotice
			}
		}
		return append(kept, rest...)
	}
}
