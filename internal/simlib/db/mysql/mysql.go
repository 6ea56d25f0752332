// Package mysql has the protocol and the dialect of MySQL and MariaDB.
//
// Database decodes queries and prepared statements, with the capabilities that both sides have announced. Of a
// connection with TLS or compression, it only says why it cannot be read. A Session is a client for the text protocol,
// which a Login opens. SplitScript divides a script as the client mysql does.
//
//simvet:outside it serves the host of a cluster, and tests
package mysql

import (
	"bytes"
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// Database describes MySQL and MariaDB.
var Database = &dbwire.Database{
	Protocol: protocol{dbwire.Opaque}, Kind: control.MySQL, Name: "MySQL", Port: control.MySQLPort,
	Schemes: []string{"mysql", "mariadb"}, URL: "mysql://USER:PASSWORD@%s/DATABASE",
	NewTracker: func() dbwire.Tracker { return new(tracker).follow },
	SQL:        true, SpeaksFirst: true, SnapshotAtFirstRead: true,
	// The last entry matches MariaDB's error 1020 by its number, since its SQLSTATE is not of class 23 or 40.
	ConflictCodes: []string{"#23000", "#40001", "\xff\xfc\x03#"},
}

var dialect = sqltext.Dialect{
	StringQuotes: `'"`, NameQuote: '`', Prefix: regexp.MustCompile(`^([xXbBnN]|_[a-z\d]+)$`), BytesFormat: "x'%x'",
	Backslashes: true, HexNumbers: true, HashComments: true, Hints: true,
}

// protocol implements dbwire.Protocol. It embeds dbwire.Opaque for the methods that MySQL does not need.
type protocol struct{ dbwire.Protocol }

func (protocol) LoginOf(u *url.URL) (login dbwire.Login, _ error) {
	login.User, login.Database = cmp.Or(u.User.Username(), "root"), cmp.Or(strings.TrimPrefix(u.Path, "/"), "test")
	login.Password, _ = u.User.Password()
	if login.User == User {
		return login, fmt.Errorf("the user %s is reserved: choose another", User)
	}
	return login, nil
}

var clientVariable = regexp.MustCompile(`^MYSQL_(HOST|TCP_PORT|UNIX_PORT|PWD)=`)

// Environ avoids the name localhost, for which the command-line client mysql would look for a Unix socket.
func (protocol) Environ(env []string, port int, _ []dbwire.Login) []string {
	env = slices.DeleteFunc(env, clientVariable.MatchString)
	return append(env, "MYSQL_HOST=127.0.0.1", fmt.Sprint("MYSQL_TCP_PORT=", port))
}

// tracker follows a connection to MySQL in every run, in just enough detail for fault injection. A request alone does
// not tell what a reply is about: the request may name a prepared statement by a number, or have no reply at all.
type tracker struct {
	latest    []byte            // the request to which the server replies next
	prepared  map[uint32][]byte // a comQuery for each prepared statement
	remaining int               // bytes of the client's latest packet that are still to come
}

// follow takes the next data of either direction, and returns the request to which the server replies. It returns the
// execution of a prepared statement as a query with the statement's text.
func (t *tracker) follow(data []byte, isRequest bool) (request []byte) {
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

func (t *tracker) noteRequest(packet []byte) {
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

func (t *tracker) notePrepared(reply []byte) {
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

// commandOf returns the command with which a request begins; its body may be incomplete. A login packet is no command.
func commandOf(request []byte) (code byte, body payload, isCommand bool) {
	if len(request) <= packetHead || request[packetHead-1] != 0 {
		return 0, nil, false
	}
	head := payload(request)
	body = request[packetHead:min(len(request), packetHead+int(head.unsigned(3)))]
	code = body.byte()
	return code, body, true
}

// sqlOf returns the SQL of the query or the statement with which a request begins.
func sqlOf(request []byte) []byte {
	const noAttributes = "\x00\x01"
	code, body, _ := commandOf(request)
	if code != comQuery && code != comPrepare {
		return nil
	}
	return bytes.TrimPrefix(body, []byte(noAttributes))
}

// Shape returns the SQL of a request without its values, so that repetitions of a statement have the same text.
func (protocol) Shape(request []byte) string { return sqltext.Shape(string(sqlOf(request))) }

// EndsSetup reports whether a request is the first real work of a test, after logins and migrations.
func (protocol) EndsSetup(s *dbwire.Setup, request []byte, _ bool) bool {
	return s.Ends(SplitScript(string(sqlOf(new(tracker).follow(request, true))), 1), s.InBlock)
}

// verbOf returns the first word of a statement in lower case.
func verbOf(sql string) string {
	for size := dialect.SpaceSize(sql); size > 0; size = dialect.SpaceSize(sql) {
		sql = sql[size:]
	}
	return sqltext.Verb(sql)
}

// Classify returns the class of a reply, and a name that similar replies share. The class dbwire.Acknowledge means that
// the reply confirms a committed change.
func (protocol) Classify(request, reply []byte) (class dbwire.ReplyClass, name string) {
	const maxRead = 256 // bytes
	code, _, isCommand := commandOf(request)
	sql := sqlOf(request)
	verb := verbOf(string(sql[:min(len(sql), maxRead)]))
	sequence, first, _ := cutPacket(&reply)
	switch {
	case !isCommand, code == comChangeUser:
		return dbwire.Handshake, "the login"
	case sequence == 1 && first.begins(headError):
		return dbwire.OtherReply, "a statement that fails"
	case code == comPrepare:
		return dbwire.OtherReply, "PREPARE"
	case code == comPing:
		return dbwire.OtherReply, "a ping"
	case verb == "":
		name = "a statement"
	default:
		name = strings.ToUpper(verb)
	}
	if sequence != 1 || !first.begins(headOK) {
		return dbwire.OtherReply, name
	}
	o := first.readOutcome()
	for more := o.status&statusMoreResults != 0; more; more = o.status&statusMoreResults != 0 {
		_, first, _ = cutPacket(&reply)
		if !first.begins(headOK) {
			return dbwire.OtherReply, name
		}
		next := first.readOutcome()
		o.changed, o.status = o.changed+next.changed, next.status
	}
	writes := o.changed > 0 || verb == "commit" || verb == "call" || slices.Contains(writingVerbs, verb)
	if writes && o.status&statusInTransaction == 0 {
		return dbwire.Acknowledge, name
	}
	return dbwire.OtherReply, name
}
