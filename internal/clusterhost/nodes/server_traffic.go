package nodes

import (
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// kindsOfPrograms has the known servers that a test may also start by StartServer.
var kindsOfPrograms = map[string]control.GuestKind{
	"postgres":     control.Postgres,
	"redis-server": control.Redis, "redis-sentinel": control.Redis,
	"valkey-server": control.Redis, "valkey-sentinel": control.Redis,
}

// serverKind returns which database a node runs, or nothing for any other program.
func (n *node) serverKind() control.GuestKind {
	switch {
	case n.program.Guest == nil:
		return ""
	case n.program.Guest.Kind != "":
		return n.program.Guest.Kind
	}
	return kindsOfPrograms[filepath.Base(n.program.Program)]
}

// isServerTraffic reports whether two nodes run the same database, so that they exchange replication and heartbeats.
// Reports leave these out, and the search aims no fault at one of their messages: there are so many that few faults
// would be left for the requests of clients. Faults of whole nodes and links still hit them.
func isServerTraffic(a, b *node) bool {
	kind := a.serverKind()
	return kind != "" && kind == b.serverKind()
}
