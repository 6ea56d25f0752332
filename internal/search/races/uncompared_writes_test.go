package races

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
)

// The search for races compares the data that runs leave behind. It must name the writes that this comparison misses,
// with a remedy: writes to a second SQL database, Redis keys that expire, and published messages.
func TestWritesThatAreNotComparedAreNamed(t *testing.T) {
	// sized prefixes a PostgreSQL message with its length.
	sized := func(s string) string { return string(binary.BigEndian.AppendUint32(nil, uint32(4+len(s)))) + s }
	send := func(kind control.GuestKind, client, data string) overlay.Guest {
		return overlay.Guest{Protocol: string(kind), Traffic: []overlay.Segment{{Client: client, Data: []byte(data)}}}
	}
	query := func(client, database, sql string) overlay.Guest {
		login := sized("\x00\x03\x00\x00user\x00u\x00database\x00" + database + "\x00\x00")
		return send(control.Postgres, client, login+"Q"+sized(sql+"\x00"))
	}
	guests := []overlay.Guest{
		query(nodes.TestName, "app", "SELECT 1"), query("s", "app", "UPDATE t SET n = 1"),
		query("s", "other", "UPDATE t SET n = 1"), query("s", "read", "SELECT n FROM t"),
		send(control.Redis, "s", "SET a EX\r\nSET lock 1 NX PX 5\r\nEXPIRE cache:1 5\r\n"),
		send(control.Redis, "s", "SET tries 1 ex 10\r\nPUBLISH charge 1\r\n"),
	}
	statements, _ := serviceStatements(guests)
	j, effects := journey.Journey{Steps: []journey.Step{{ID: "pay"}}}, []journey.Effect{{Statements: statements}}
	var named []string
	for _, gap := range uncomparedWrites(j, effects, guests, []string{journey.RedisPrefix + "cache:*"}) {
		named = append(named, gap.What)
	}
	require.Equal(t, []string{
		`writes to the database other in "pay"`, `TTLs and expired keys in "pay"`, `messages of PUBLISH in "pay"`,
	}, named)

	ignore := []string{journey.RedisPrefix + "cache:*"}
	gaps := uncomparedWrites(j, effects, guests, ignore)
	require.Contains(t, gaps[0].Remedy, "the only SQL database", "the remedy must not advise a second SQL database")
	_, advised, _ := strings.Cut(gaps[1].Remedy, "--ignore ")
	ignore = append(ignore, strings.Replace(advised, "KEY", "tries", 1))
	require.NotContains(t, uncomparedWrites(j, effects, guests, ignore), gaps[1])
}
