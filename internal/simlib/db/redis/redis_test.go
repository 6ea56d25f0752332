package redis

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/internal/dialogue"
)

// redisDialogue is the traffic of one connection: the client's bytes and the server's bytes, in turns.
var redisDialogue = []string{
	"*2\r\n$5\r\nhello\r\n$1\r\n3\r\n", "%1\r\n$5\r\nproto\r\n:3\r\n",
	"*3\r\n$6\r\nscript\r\n$4\r\nload\r\n$8\r\nreturn 1\r\n", "$2\r\nid\r\n",
	"*4\r\n$7\r\nevalsha\r\n$40\r\ne0e1f9fabfc9d4800c877a703b823ac0578ff8db\r\n$1\r\n1\r\n$2\r\n\x1b\xff\r\n",
	">2\r\n$10\r\ninvalidate\r\n*0\r\n:1\r\n",
	"MULTI\r\nGET a\r\nEXEC\r\n", "+OK\r\n+QUEUED\r\n*-1\r\n",
}

func TestTrafficBecomesTransactionsHoweverItIsSplitOrDamaged(t *testing.T) {
	for _, size := range []int{1, 3, 1000} {
		require.Equal(t, []string{
			`true | SCRIPT load "return 1" → id`,
			`true | EVALSHA "return 1" 1 "\x1b\xff" → 1`,
			"false | MULTI → OK | GET a → QUEUED | EXEC → nil",
		}, dialogue.Decode(Database, redisDialogue, size))
	}
	// Damage decodes 1500 copies of the dialogue, in which random bytes are replaced by the given bytes. It fails if a
	// decoded line is not printable.
	require.NoError(t, dialogue.Damage(Database, redisDialogue, "\x00\x01\xff\x1b-9*$%EZCD", 1500))
}

// A command's class says whether its reply acknowledges a write. The setup of a test, such as logins, ends with the
// first command that does real work.
func TestCommandsAreClassifiedAndEndTheSetup(t *testing.T) {
	for command, want := range map[string]dbwire.ReplyClass{
		"incr": dbwire.Acknowledge, "get": dbwire.OtherReply, "hello": dbwire.Handshake,
	} {
		class, _ := Database.Classify(fmt.Appendf(nil, "*1\r\n$%d\r\n%s\r\n", len(command), command), nil)
		require.Equal(t, want, class, command)
	}

	s := &dbwire.Setup{}
	require.False(t, Database.EndsSetup(s, []byte("*1\r\n$4\r\nping\r\n*2\r\n$5\r\nhello\r\n$1\r\n3\r\n"), false))
	require.True(t, Database.EndsSetup(s, []byte("*2\r\n$3\r\nget\r\n$1\r\nk\r\n"), false))
}
