package dbwire

import (
	"regexp"
	"slices"
	"strings"
)

// ReplyClass says how much a reply matters to its client.
type ReplyClass int

// The classes.
const (
	OtherReply  ReplyClass = iota
	Handshake              // a part of setting up the connection
	Acknowledge            // a change has taken effect: the reply to a commit, or to a write outside of a transaction
)

// ClassifyReply returns the class of what a server has sent, and a name that similar replies share, such as "COMMIT".
// request is what the client has sent last. Both should begin with a message.
func ClassifyReply(protocol Protocol, request, reply []byte) (class ReplyClass, name string) {
	switch protocol {
	case Postgres:
		return classifyPostgres(reply)
	case MySQL:
		return classifyMySQL(request, reply)
	case Redis:
		return classifyRedis(request)
	}
	return OtherReply, ""
}

// StatementShape returns a text that the requests for one statement of PostgreSQL share, whatever its values: the name
// of a prepared statement, or the SQL without strings and digits. It is empty if the request has neither.
func StatementShape(request []byte) string {
	const maxShape = 256 // bytes
	kind, body, _ := cutMessage(&request)
	switch kind {
	case sendBind:
		body.string() // the portal
		return body.string()
	case sendParse:
		body.string() // the name
	case sendQuery:
	default:
		return ""
	}
	sql := body.string()
	return valuePattern.ReplaceAllString(sql[:min(len(sql), maxShape)], "")
}

var valuePattern = regexp.MustCompile(`'[^']*'?|\d+`)

// EndsInTransaction reports whether PostgreSQL says at the end of a reply that a transaction block is open.
func EndsInTransaction(reply []byte) bool {
	const readyInTransaction = "Z\x00\x00\x00\x05T"
	return string(reply[max(0, len(reply)-len(readyInTransaction)):]) == readyInTransaction
}

func classifyPostgres(reply []byte) (class ReplyClass, name string) {
	writes := false
	for {
		kind, body, ok := cutMessage(&reply)
		switch {
		case !ok:
			return class, name
		case kind == gotAuthentication:
			return Handshake, "the login"
		case kind == gotError:
			writes, name = false, "a statement that fails"
		case kind == gotComplete:
			name, _, _ = strings.Cut(body.string(), " ")
			writes = name != "ROLLBACK" &&
				(writes || slices.Contains([]string{"COMMIT", "INSERT", "UPDATE", "DELETE", "MERGE", "CALL"}, name))
		case kind == gotReady && writes && string(body) == idle:
			return Acknowledge, name
		}
	}
}

func classifyRedis(request []byte) (class ReplyClass, name string) {
	for {
		v, rest, ok := cutValue(request, 0)
		if !ok || v.elements == nil {
			return class, name
		}
		command, _ := v.words()
		request = rest
		switch {
		case writesKeys(command):
			class, name = Acknowledge, word(command)
		case class == Acknowledge:
		case slices.Contains(handshakeCommands, command):
			class, name = Handshake, command
		default:
			name = command
		}
	}
}
