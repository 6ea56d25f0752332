package nodes

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/clusterhost/network"
	"github.com/windtunnel/windtunnel/internal/db/sqlite"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// prepareSQLite returns the files with which a service starts. A setup command works in the user's own folder, so it
// must create the file, which is removed afterwards.
func (s LocalServer) prepareSQLite(setup Setup, runSetup func() error) ([]File, error) {
	if setup.Command == "" {
		return s.readSQLite(setup.Folder)
	}
	if s.File == "" {
		return nil, errors.New("--setup needs the name of the file that it creates: write --with sqlite:FILE")
	}
	folder, err := os.Open(filepath.Clean(setup.Folder))
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	_ = syscall.Flock(int(folder.Fd()), syscall.LOCK_EX) // Shards may share the folder. Not each file system has locks.
	real := s.realPath(setup.Folder)
	for _, suffix := range sqliteSuffixes() {
		if _, err := os.Lstat(real + suffix); err == nil {
			return nil, fmt.Errorf("--setup would change %s%s: move that file away, or leave out --setup to start "+
				"from its data", s.File, suffix)
		}
	}
	err = runSetup()
	files, unreadable := s.readSQLite(setup.Folder)
	for _, suffix := range sqliteSuffixes() {
		_ = os.Remove(s.realPath(setup.Folder) + suffix) // The next search names a file that is left.
	}
	if err == nil && unreadable == nil && files == nil {
		err = fmt.Errorf("the setup command has not created %s: pass its path from this folder to --with", s.File)
	}
	return files, errors.Join(err, unreadable)
}

// startSQLite lets a node stand for the file of a service.
func (c *cluster) startSQLite(n *node, r control.Request) error {
	if len(r.Args) != 1 || len(r.Nodes) != 1 {
		return errors.New("SQLite needs a file and a service")
	}
	result := &overlay.Guest{
		Node: n.Name, Cluster: c.choices.cleared, Started: c.clock.Passed(), Program: sqlite.Database.Name,
		Protocol: string(control.SQLite),
	}
	n.sqlite = &sqliteNode{sqlite.NewServer(r.Args[0]), r.Args[0], r.Nodes[0]}
	n.guest, n.program, c.guests.all = &guestNode{result: result}, r, append(c.guests.all, result)
	c.restart(n)
	return nil
}

// sqliteRunner runs the windows of that node within the host. It has no process, and no machine.
type sqliteRunner struct{ *guestRunner }

func (r sqliteRunner) wait() bool {
	shared := r.process.memory.Value
	for inbox := shared.Inbox[:shared.Received]; len(inbox) > 0 && r.granted && !r.stopped; {
		var f frame
		f, inbox = network.DecodeFrame(inbox)
		f.At = max(f.At, int64(shared.Now))
		r.deliver(f)
	}
	r.granted, shared.Next = false, never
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
		r.respond(f, shm.FrameAccepted, 1) // see shm.FrameCallers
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
