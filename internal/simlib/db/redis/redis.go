// Package redis has the protocol of Redis and Valkey.
//
// Database decodes RESP 2 and 3. The commands from MULTI to EXEC are one transaction, and keys take the place of
// tables. A command that is not known counts as a write of its first argument, and a script as a write of the keys
// that it declares. Command is a client for one command at a time.
//
//simvet:outside it serves the host of a cluster, and tests
package redis

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// Database describes Redis and Valkey.
var Database = &dbwire.Database{
	Protocol: protocol{dbwire.Opaque}, Kind: control.Redis, Name: "Redis", Port: control.RedisPort,
	Schemes: []string{"redis"}, URL: "redis://%s", LoginIsCommand: true,
	Replicas: []string{"redis-server", "redis-sentinel", "valkey-server", "valkey-sentinel"},
}

// protocol embeds dbwire.Opaque, the protocol of an unknown program, for the methods that Redis does not need.
type protocol struct{ dbwire.Protocol }

func (protocol) LoginOf(u *url.URL) (login dbwire.Login, _ error) {
	if user := u.User.Username(); user != "" && user != "default" {
		return login, errors.New("the only user of Redis is default: write redis://:PASSWORD@localhost")
	}
	login.Password, _ = u.User.Password()
	return login, nil
}

func (protocol) NewDecoder(c dbwire.Connection, _ []byte) dbwire.Decoder {
	return &decoder{Connection: c}
}

// setupCommands inspect or prepare the server. They do not count as a test's first real work; see dbwire.Setup.
var setupCommands = strings.Fields(`PING ECHO INFO TIME COMMAND CONFIG CLUSTER SCRIPT FUNCTION ACL FLUSHALL FLUSHDB
	QUIT`)

func (p protocol) EndsSetup(_ *dbwire.Setup, request []byte, _ bool) bool {
	_, name := p.Classify(request, nil)
	return name != "" && !slices.Contains(handshakeCommands, name) && !slices.Contains(setupCommands, name)
}

// Classify implements dbwire.Protocol: it says what the reply to a request means. The reply to a write has the class
// Acknowledge. If a request has several pipelined commands, the last write among them decides.
func (protocol) Classify(request, _ []byte) (class dbwire.ReplyClass, name string) {
	for {
		v, rest, ok := cutValue(request, 0)
		if !ok || v.elements == nil {
			return class, name
		}
		command, _ := v.words()
		request = rest
		switch {
		case writesKeys(command):
			class, name = dbwire.Acknowledge, quoteArgument(command)
		case class == dbwire.Acknowledge:
		case slices.Contains(handshakeCommands, command):
			class, name = dbwire.Handshake, command
		default:
			name = command
		}
	}
}

// Command sends one command to Redis and returns the strings and numbers of its reply, in order.
func Command(conn io.ReadWriter, args ...string) ([]string, error) {
	command := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		command = fmt.Appendf(command, "$%d\r\n%s\r\n", len(arg), arg)
	}
	if _, err := conn.Write(command); err != nil {
		return nil, err
	}
	var received []byte
	for buffer := make([]byte, 1<<20); ; {
		n, err := conn.Read(buffer)
		received = append(received, buffer[:n]...)
		reply, _, whole := cutValue(received, 0)
		switch {
		case whole && (reply.kind == respError || reply.kind == respBlobError):
			return nil, errors.New(reply.text)
		case whole:
			return reply.appendTexts(nil), nil
		case err != nil:
			return nil, err
		}
	}
}

func (v value) appendTexts(texts []string) []string {
	if v.elements == nil {
		return append(texts, v.text)
	}
	for _, element := range v.elements {
		texts = element.appendTexts(texts)
	}
	return texts
}
