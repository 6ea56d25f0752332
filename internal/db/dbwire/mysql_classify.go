package dbwire

import (
	"bytes"
	"slices"
	"strings"
)

// MySQLTracker follows a connection to MySQL as far as fault injection needs that, in every run. A request alone does
// not tell what a reply is about: it may name a prepared statement by a number, or have no reply at all.
type MySQLTracker struct {
	latest    []byte            // It is the request to which the server replies next.
	prepared  map[uint32][]byte // It has a comQuery for each prepared statement.
	remaining int               // This many bytes of the client's latest packet are still to come.
}

// Follow takes what the client or the server has sent, and returns the request to pass to ClassifyReply and
// MySQLStatementShape. The execution of a prepared statement is a query with its text.
func (t *MySQLTracker) Follow(data []byte, isRequest bool) (request []byte) {
	if !isRequest {
		t.notePrepared(data)
		return t.latest
	}
	skipped := min(t.remaining, len(data))
	data, t.remaining = data[skipped:], t.remaining-skipped
	for len(data) > packetHead {
		head := payload(data)
		size := packetHead + int(head.unsigned(3))
		t.noteRequest(data[:min(size, len(data))])
		data, t.remaining = data[min(size, len(data)):], max(0, size-len(data))
	}
	return t.latest
}

func (t *MySQLTracker) noteRequest(packet []byte) {
	switch code, body, isCommand := commandOf(packet); {
	case !isCommand:
		t.latest = packet
	case code == comExecute && len(body) >= 4:
		t.latest = t.prepared[uint32(body.unsigned(4))]
		if t.latest == nil {
			t.latest = packet
		}
	case code == comClose:
		delete(t.prepared, uint32(body.unsigned(4)))
	case code != comSendLongData:
		t.latest = packet
	}
}

func (t *MySQLTracker) notePrepared(reply []byte) {
	const maxText = 256 // bytes
	code, sql, _ := commandOf(t.latest)
	sequence, body, _ := cutPacket(&reply)
	if code != comPrepare || sequence != 1 || !body.begins(headOK) {
		return
	}
	if t.prepared == nil {
		t.prepared = map[uint32][]byte{}
	}
	body.take(1)
	query := append([]byte{comQuery}, sql[:min(len(sql), maxText)]...)
	t.prepared[uint32(body.unsigned(4))] = appendPackets(nil, 0, query)
}

// commandOf returns the command with which a request begins, as far as the request has it. A part of a login is none.
func commandOf(request []byte) (code byte, body payload, isCommand bool) {
	if len(request) <= packetHead || request[packetHead-1] != 0 {
		return 0, nil, false
	}
	head := payload(request)
	body = request[packetHead:min(len(request), packetHead+int(head.unsigned(3)))]
	code = body.byte()
	return code, body, true
}

// mysqlTextOf returns the SQL of the query or the statement with which a request begins.
func mysqlTextOf(request []byte) []byte {
	const noAttributes = "\x00\x01"
	code, body, _ := commandOf(request)
	if code != comQuery && code != comPrepare {
		return nil
	}
	return bytes.TrimPrefix(body, []byte(noAttributes))
}

// MySQLStatementShape is StatementShape for MySQL.
func MySQLStatementShape(request []byte) string {
	const maxShape = 256 // bytes
	sql := mysqlTextOf(request)
	return string(valuePattern.ReplaceAll(sql[:min(len(sql), maxShape)], nil))
}

// verbOf returns the first word of a statement in lower case.
func verbOf(sql string) string {
	for size := mysqlSpaceSize(sql); size > 0; size = mysqlSpaceSize(sql) {
		sql = sql[size:]
	}
	return strings.ToLower(firstWord.FindString(sql))
}

func classifyMySQL(request, reply []byte) (class ReplyClass, name string) {
	const maxRead = 256 // bytes
	code, _, isCommand := commandOf(request)
	sql := mysqlTextOf(request)
	verb := verbOf(string(sql[:min(len(sql), maxRead)]))
	sequence, first, _ := cutPacket(&reply)
	switch {
	case !isCommand, code == comChangeUser:
		return Handshake, "the login"
	case sequence == 1 && first.begins(headError):
		return OtherReply, "a statement that fails"
	case code == comPrepare:
		return OtherReply, "PREPARE"
	case code == comPing:
		return OtherReply, "a ping"
	case verb == "":
		name = "a statement"
	default:
		name = strings.ToUpper(verb)
	}
	if sequence != 1 || !first.begins(headOK) {
		return OtherReply, name
	}
	o := first.outcome()
	for more := o.status&statusMoreResults != 0; more; more = o.status&statusMoreResults != 0 {
		_, first, _ = cutPacket(&reply)
		if !first.begins(headOK) {
			return OtherReply, name
		}
		next := first.outcome()
		o.changed, o.status = o.changed+next.changed, next.status
	}
	writes := o.changed > 0 || verb == "commit" || verb == "call" || slices.Contains(writingVerbs, verb)
	if writes && o.status&statusInTransaction == 0 {
		return Acknowledge, name
	}
	return OtherReply, name
}
