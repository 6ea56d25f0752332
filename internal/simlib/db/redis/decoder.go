package redis

import (
	"bytes"
	"crypto/sha1"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// value is a value of Redis's protocol, RESP 2 or 3.
type value struct {
	kind     byte
	text     string
	elements []value
}

// Kinds of values. A push is sent by the server on its own, and is not a reply to a command.
const (
	respNull      = '_'
	respError     = '-'
	respBlobError = '!'
	respPush      = '>'
	respMap       = '%'
	respAggregate = "*~>%" // the first bytes of arrays, sets, pushes and maps
	respBlob      = "$=!"  // the first bytes of strings that have a length prefix
)

const maxDepth = 32 // of nested values

// cutValue returns the first value of a stream, and the rest. ok is false if the value is incomplete.
func cutValue(stream []byte, depth int) (v value, rest []byte, ok bool) {
	line, rest, ok := bytes.Cut(stream, []byte("\r\n"))
	if !ok || len(line) == 0 || depth > maxDepth {
		return value{}, rest, ok && depth <= maxDepth
	}
	v = value{kind: line[0], text: string(line[1:])}
	size, _ := strconv.Atoi(v.text) // 0 if the text is not a number
	isBlob, isAggregate := strings.IndexByte(respBlob, v.kind) >= 0, strings.IndexByte(respAggregate, v.kind) >= 0
	switch {
	case !isBlob && !isAggregate:
	case size < 0:
		v = value{kind: respNull}
	case size > len(rest)-2 && (isBlob || size > 0):
		return value{}, nil, false
	case isBlob:
		v.text, rest = string(rest[:size]), rest[size+2:]
	default:
		if v.kind == respMap {
			size *= 2
		}
		v.elements = []value{}
		for ; size > 0 && ok; size-- {
			var element value
			element, rest, ok = cutValue(rest, depth+1)
			v.elements = append(v.elements, element)
		}
	}
	return v, rest, ok
}

func (v value) String() string {
	switch {
	case v.kind == respNull:
		return "nil"
	case v.kind == respError, v.kind == respBlobError:
		return "ERROR " + quoteArgument(v.text)
	case v.elements == nil:
		return quoteArgument(v.text)
	}
	var all []string
	for _, element := range v.elements {
		all = append(all, element.String())
	}
	return "[" + strings.Join(all, " ") + "]"
}

// quoteArgument returns an argument as redis-cli takes it.
func quoteArgument(text string) string {
	line := sqltext.Printable(text)
	if line == "" || sqltext.IsText([]byte(text)) && strings.Contains(line, " ") {
		return `"` + line + `"`
	}
	return line
}

// words returns a command's name in upper case, and its arguments.
func (v value) words() (name string, args []string) {
	for _, element := range v.elements {
		args = append(args, element.text)
	}
	if v.elements == nil && v.kind != 0 { // an inline command
		args = strings.Fields(string(v.kind) + v.text)
	}
	if len(args) == 0 {
		return "", nil
	}
	return strings.ToUpper(args[0]), args[1:]
}

// Commands that change no key. All other commands count as writes.
var (
	handshakeCommands = strings.Fields("HELLO AUTH CLIENT SELECT")
	keylessCommands   = strings.Fields(`PING ECHO INFO TIME COMMAND CONFIG CLUSTER SCRIPT MULTI DISCARD UNWATCH QUIT
		SUBSCRIBE PSUBSCRIBE UNSUBSCRIBE PUNSUBSCRIBE SCAN KEYS DBSIZE ROLE WAIT WAITAOF SENTINEL REPLICAOF`)
	readCommands = strings.Fields(`GET MGET GETRANGE STRLEN EXISTS TTL PTTL TYPE WATCH HGET HMGET HGETALL HEXISTS
		HKEYS HVALS HLEN HSCAN LRANGE LLEN LINDEX SMEMBERS SISMEMBER SCARD SRANDMEMBER SSCAN ZRANGE ZRANGEBYSCORE
		ZREVRANGE ZSCORE ZCARD ZCOUNT ZRANK ZSCAN XRANGE XREVRANGE XLEN XREAD XPENDING`)
)

func writesKeys(command string) bool {
	return command != "" && !slices.Contains(handshakeCommands, command) &&
		!slices.Contains(keylessCommands, command) && !slices.Contains(readCommands, command)
}

// accessOf estimates what a command touches. A key with a string value counts as a table with one row and one column,
// which the command reads (Mentions), updates (Changes) or sets to a constant (Overwrites).
func accessOf(command string, args []string) dbwire.Access {
	keys, columns := args[:min(1, len(args))], []string{"value"}
	switch command {
	case "EVAL", "EVALSHA", "FCALL":
		keys = nil
		if len(args) >= 2 {
			count, _ := strconv.Atoi(args[1]) // The server itself rejects an invalid count.
			keys = args[2:][:max(0, min(count, len(args)-2))]
		}
	case "DEL", "UNLINK", "MGET", "EXISTS", "WATCH":
		keys = args
	case "GET":
		return dbwire.Access{Read: keys, Mentions: columns}
	case "SET":
		if !slices.ContainsFunc(args, func(arg string) bool { return strings.EqualFold(arg, "NX") }) {
			return dbwire.Access{Written: keys, Changes: columns, Overwrites: columns}
		}
	}
	switch {
	case writesKeys(command):
		return dbwire.Access{Written: keys}
	case slices.Contains(readCommands, command):
		return dbwire.Access{Read: keys}
	}
	return dbwire.Access{}
}

var ttlCommands = strings.Fields("EXPIRE PEXPIRE EXPIREAT PEXPIREAT SETEX PSETEX GETEX HEXPIRE HPEXPIRE")

// transientEffects estimates whether a command sets an expiry time, and whether it publishes a message. For a Lua
// script, it looks at the quoted words in the script.
func transientEffects(command string, args []string) (setsTTL, publishes bool) {
	words := []string{command}
	switch {
	case command == "SET" && len(args) > 2:
		words = args[2:]
	case (command == "EVAL" || command == "EVALSHA") && len(args) > 0:
		words = strings.FieldsFunc(args[0], func(r rune) bool { return r == '"' || r == '\'' })
	}
	has := func(wanted ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(wanted, strings.ToUpper(w)) })
	}
	return has(ttlCommands...) || has("EX", "PX", "EXAT", "PXAT") && !has("NX"), has("PUBLISH", "SPUBLISH")
}

// decoder pairs the commands of a connection with their replies, which come in the same order.
type decoder struct {
	dbwire.Connection
	queues  bool // whether the server queues commands, after MULTI
	pending []redisCommand
}

type redisCommand struct {
	name      string
	statement *dbwire.Statement
	ends      *dbwire.Transaction // the transaction that this command ends, or nil
}

func (d *decoder) Request(data []byte, at time.Duration) {
	d.Requests = append(d.Requests, data...)
	for {
		v, rest, ok := cutValue(d.Requests, 0)
		if !ok {
			return
		}
		d.Requests = rest
		if name, args := v.words(); name != "" {
			d.begin(name, args, at)
		}
	}
}

func (d *decoder) begin(name string, args []string, at time.Duration) {
	command := redisCommand{name: name, statement: &dbwire.Statement{At: at, Access: accessOf(name, args)}}
	switch {
	case name == "EVAL" && len(args) > 0, name == "SCRIPT" && len(args) == 2:
		script := args[0]
		if name == "SCRIPT" {
			script = args[1]
		}
		d.Log.Scripts[fmt.Sprintf("%x", sha1.Sum([]byte(script)))] = script
	case name == "EVALSHA" && len(args) > 0 && d.Log.Scripts[args[0]] != "":
		args = append([]string{d.Log.Scripts[args[0]]}, args[1:]...)
	}
	command.statement.SetsTTL, command.statement.Publishes = transientEffects(name, args)
	text := []string{quoteArgument(name)}
	for _, arg := range args {
		text = append(text, quoteArgument(arg))
	}
	command.statement.Text = strings.Join(text, " ")
	if !slices.Contains(handshakeCommands, name) {
		d.Add(command.statement)
	}
	d.queues = name == "MULTI" || d.queues && name != "EXEC" && name != "DISCARD"
	if !d.queues {
		command.ends, d.Open = d.Open, nil
	}
	d.pending = append(d.pending, command)
}

func (d *decoder) Reply(data []byte, at time.Duration) {
	d.Replies = append(d.Replies, data...)
	for {
		v, rest, ok := cutValue(d.Replies, 0)
		if !ok {
			return
		}
		d.Replies = rest
		if topic, _ := v.words(); len(d.pending) == 0 || v.kind == respPush && topic != d.pending[0].name {
			continue
		}
		command, s := d.pending[0], d.pending[0].statement
		d.pending = d.pending[1:]
		s.Done, s.Result, s.Failed, s.Rows = at, v.String(), v.kind == respError || v.kind == respBlobError, 1
		if s.Failed && strings.HasPrefix(v.text, "NOSCRIPT") {
			s.Cause = dbwire.NoScript
		}
		if command.ends != nil {
			aborted := command.name == "DISCARD" || command.name == "EXEC" && v.kind == respNull
			command.ends.Committed = !s.Failed && !aborted
		}
	}
}
