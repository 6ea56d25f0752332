package nodes

import (
	"errors"
	"os"
	"syscall"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlite"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlitefile"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// hasTransaction reports whether a process writes to a SQLite database, or reads from its write-ahead log. real is the
// database's path on the real machine. It checks the byte ranges of SQLite's locks: PENDING and RESERVED in the file,
// and the eight locks of the log's index.
func hasTransaction(real string) bool {
	isLocked := func(name string, offset, length int64) bool {
		file, err := os.Open(name)
		if err != nil {
			return false
		}
		defer file.Close()
		lock := syscall.Flock_t{Type: syscall.F_WRLCK, Start: offset, Len: length}
		return syscall.FcntlFlock(file.Fd(), syscall.F_GETLK, &lock) == nil && lock.Type != syscall.F_UNLCK
	}
	return isLocked(real, 1<<30, 2) || isLocked(real+sqlitefile.LogIndexSuffix, 120, 8)
}

// startSQLite makes a node represent the SQLite file of a service. A hook in the service announces each SQLite
// statement to this node before the statement runs.
func (c *cluster) startSQLite(n *node, r control.Request) error {
	if len(r.Args) != 1 || len(r.Nodes) != 1 {
		return errors.New("SQLite needs a file and a service")
	}
	result := &overlay.Guest{
		Node: n.Name, Cluster: c.choices.earlierClusters, Started: c.clock.Passed(), Program: sqlite.Database.Name,
		Protocol: string(control.SQLite),
	}
	n.sqlite = &sqliteNode{sqlite.NewServer(r.Args[0]), r.Args[0], r.Nodes[0]}
	n.guest, n.program, c.guests.all = &guestNode{result: result}, r, append(c.guests.all, result)
	c.restart(n)
	return nil
}

// sqliteRunner replies to the announcements that arrive at a sqliteNode. It runs within the host.
type sqliteRunner struct{ *guestRunner }

// wait handles the frames of the next window of virtual time. It returns false when the node has stopped.
func (r sqliteRunner) wait() bool {
	shared := r.process.memory.Value
	for inbox := shared.Inbox[:shared.Received]; len(inbox) > 0 && r.mayRun && !r.stopped; {
		var f frame
		f, inbox = network.DecodeFrame(inbox)
		f.At = max(f.At, int64(shared.Now))
		r.deliver(f)
	}
	r.mayRun, shared.Next = false, never
	r.process.err = r.flush()
	if r.process.err == nil && !r.stopped {
		return true
	}
	r.process.result = overlay.Result{Hash: r.hash, Order: r.hash}
	close(r.process.ended)
	return false
}

func (r sqliteRunner) deliver(f frame) {
	switch conn, client := r.conns[f.Conn], r.guests.roster.byAddress[f.Peer]; {
	case f.Kind == shm.FrameDial && client != nil:
		r.conns[f.Conn] = &guestConn{id: f.Conn, client: client}
		r.respond(f, shm.FrameAccepted, 1) // the 1 asks the client to send its callers: see shm.FrameCallers
	case conn == nil:
	case f.Kind == shm.FrameData:
		r.record(conn, r.guests.requestSegment(conn.client, f))
		r.respond(f, shm.FrameTaken, uint64(len(f.Data)))
		if reply := r.node.sqlite.Receive(f.Conn, f.Data); len(reply) > 0 {
			r.hash = choice.HashString(choice.Mix(choice.Mix(r.hash, uint64(f.At)), f.Conn), string(reply))
			r.record(conn, overlay.Segment{Reply: true, Data: reply, At: sinceEpoch(f.At)})
			r.outbox = append(r.outbox, frame{Kind: shm.FrameData, At: f.At, Conn: f.Conn, Peer: f.Peer, Data: reply})
		}
	case f.Kind == shm.FrameEnd, f.Kind == shm.FrameReset, f.Kind == shm.FrameTimedOut:
		r.record(conn, overlay.Segment{At: sinceEpoch(f.At)})
		r.node.sqlite.Close(f.Conn)
		delete(r.conns, f.Conn)
		if f.Kind == shm.FrameEnd {
			r.respond(f, shm.FrameEnd, 0)
		}
	}
}
