package servers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/guest"
	"github.com/windtunnel/windtunnel/internal/simlib/db"
)

// Setup is a shell command that prepares the data of simulated servers, for example by running migrations. It is an
// ordinary process, on real time.
type Setup struct {
	Command string
	Folder  string
	Env     []string // the whole environment of the command
}

// SetupServer is a server that a setup command finds on a port of localhost.
type SetupServer struct {
	*Server
	Args      []string
	LocalPort int
	Snapshot  *guest.Snapshot // its files, before and after the setup; nil: it has none

	folder  *guest.Folder
	machine *guest.Machine // the running server, on virtual time
}

// RunSetup runs a command against the servers, and replaces their snapshots by the files that it leaves. The new
// snapshots last as long as this process.
func RunSetup(ctx context.Context, setup Setup, servers []*SetupServer) (err error) {
	b := &bridge{conns: map[uint64]*bridged{}, arrivals: make(chan arrival), done: make(chan struct{})}
	defer b.close()
	var ports []int
	sockets := map[string]func(*os.File){}
	defer func() {
		for _, s := range servers {
			err = errors.Join(err, s.stop())
		}
	}()
	for _, s := range servers {
		if err := s.start(ctx, b.reply); err != nil {
			return fmt.Errorf("start %s: %w", s.Program.Name, err)
		}
		ports = append(ports, s.LocalPort)
		if prefix := db.Of(s.Kind).Socket; prefix != "" {
			sockets[fmt.Sprint(prefix, s.LocalPort)] = func(conn *os.File) { b.acceptFile(conn, s) }
		}
	}
	sh, err := startShell(setup, ports, sockets)
	if err != nil {
		return err
	}
	defer sh.stop()
	for _, listener := range sh.listeners {
		address, _ := listener.Addr().(*net.TCPAddr)
		go b.accept(listener, servers[slices.Index(ports, address.Port)])
	}
	if err := b.serve(ctx, sh.ended); err != nil {
		return err
	}
	for _, s := range servers {
		s.Snapshot, err = guest.CachedSnapshot(fmt.Sprint("setup ", savedSetups.Add(1)), s.machine.Save)
		if err != nil {
			return fmt.Errorf("save the data of %s after the setup command: %w", s.Program.Name, err)
		}
	}
	return nil
}

func (s *SetupServer) start(ctx context.Context, send func(guest.Event)) (err error) {
	config := guest.Config{Program: s.Program, Args: s.Args, Now: shm.Epoch, Send: send}
	// An SQL server gets its clock set back, so that the rows of the setup have earlier timestamps than the rows of any
	// run. Other servers do not, because the keys of Redis would expire early.
	if !db.Of(s.Kind).SQL {
		config.Args = s.WhileMigrating(s.Args)
		s.folder, err = guest.NewSmallFolder(s.Snapshot)
	} else {
		config.Skew = int64(guest.SetupSkew)
		s.folder, err = guest.NewFolder(s.Snapshot)
	}
	if err != nil {
		return err
	}
	config.Folder = s.folder
	if config.Output, err = os.OpenFile(os.DevNull, os.O_WRONLY, 0); err != nil {
		return err
	}
	defer config.Output.Close()
	if s.machine, err = guest.Start(ctx, config); err != nil {
		return err
	}
	return s.machine.AwaitListener()
}

// savedSetups numbers the snapshots taken after setup commands, so that no two commands share a snapshot.
var savedSetups atomic.Uint32

func (s *SetupServer) stop() error {
	if s.machine != nil {
		s.machine.Stop()
	}
	if s.folder == nil {
		return nil
	}
	return s.folder.Release()
}

// bridge joins real connections to servers on virtual time. The goroutine that calls serve owns it, and the servers.
type bridge struct {
	conns    map[uint64]*bridged
	dialed   uint64 // the number of connections so far, and the ID of the latest
	arrivals chan arrival
	done     chan struct{}
}

// bridged is a connection of the setup command.
type bridged struct {
	id      uint64 // the connection's ID; 0 until it is dialed at the server
	conn    net.Conn
	server  *SetupServer
	busy    bool          // the server owes a reply
	written chan struct{} // closed when all replies so far are written
}

// arrival is what a client has done: shm.FrameDial, FrameData or FrameEnd.
type arrival struct {
	from *bridged
	kind uint64
	data []byte
}

func (b *bridge) accept(listener net.Listener, s *SetupServer) {
	for {
		conn, err := listener.Accept()
		if err != nil { // The listener is closed when the command has ended.
			return
		}
		b.add(conn, s)
	}
}

// acceptFile takes a connection to the Unix socket of a server.
func (b *bridge) acceptFile(file *os.File, s *SetupServer) {
	defer file.Close() // After an error, the client sees the end of the connection.
	if conn, err := net.FileConn(file); err == nil {
		b.add(conn, s)
	}
}

func (b *bridge) add(conn net.Conn, s *SetupServer) {
	c := &bridged{conn: conn, server: s, written: make(chan struct{})}
	close(c.written)
	go b.read(c)
}

func (b *bridge) read(c *bridged) {
	for a := (arrival{from: c, kind: shm.FrameDial}); ; {
		select {
		case b.arrivals <- a:
		case <-b.done:
			c.conn.Close()
			return
		}
		if a.kind == shm.FrameEnd {
			return
		}
		data := make([]byte, 32<<10)
		n, _ := io.ReadAtLeast(c.conn, data, 1) // Any error counts as the end of the connection.
		a = arrival{c, shm.FrameData, data[:n]}
		if n == 0 {
			a.kind = shm.FrameEnd
		}
	}
}

const (
	maxSetupTime = 10 * time.Minute
	// setupPace is the step in which virtual time follows real time. It does so only while a server owes a reply, as
	// in pg_sleep, so that most commands leave the same timestamps each time.
	setupPace = 250 * time.Millisecond
)

// serve carries data until the command has ended, and returns its error.
func (b *bridge) serve(ctx context.Context, ended <-chan error) error {
	limit := time.After(maxSetupTime)
	for {
		select {
		case a := <-b.arrivals:
			if err := b.deliver(a); err != nil {
				return err
			}
		case <-time.After(setupPace):
			b.passTime()
		case err := <-ended:
			return err
		case <-limit:
			return fmt.Errorf("the setup command has not ended after %v", maxSetupTime)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (b *bridge) deliver(a arrival) error {
	const loopback, firstPort, ports = 127<<24 | 1, 32768, 28000
	c, m := a.from, a.from.server.machine
	if a.kind != shm.FrameDial {
		c.busy = a.kind == shm.FrameData
		m.Receive(guest.Event{Kind: a.kind, Conn: c.id, Data: a.data})
		return m.Err()
	}
	b.dialed++
	c.id, c.busy = b.dialed, db.Of(c.server.Kind).SpeaksFirst
	if m.Dial(c.id, uint32(c.server.Port), loopback, uint32(firstPort+c.id%ports)) {
		b.conns[c.id] = c
		m.Accept()
	} else {
		c.conn.Close()
	}
	return m.Err()
}

// passTime advances the virtual time by setupPace on each server that owes a reply.
func (b *bridge) passTime() {
	waiting := map[*guest.Machine]bool{}
	for _, c := range b.conns {
		if c.busy {
			waiting[c.server.machine] = true
		}
	}
	for m := range waiting {
		until := m.Now() + int64(setupPace)
		m.RunTimers(until)
		m.Skip(until)
	}
}

// reply forwards a server's data, or its closing of the connection, to the client. It does not wait for the client,
// which may be writing.
func (b *bridge) reply(e guest.Event) {
	c := b.conns[e.Conn]
	if c == nil || e.Kind == shm.FrameTimeouts {
		return
	}
	c.busy, _ = db.Of(c.server.Kind).StateAfter(e.Data)
	if e.Kind != shm.FrameData {
		delete(b.conns, e.Conn)
	}
	before, written := c.written, make(chan struct{})
	c.written = written
	go func() {
		defer close(written)
		<-before
		if _, err := c.conn.Write(e.Data); err != nil || e.Kind != shm.FrameData {
			c.conn.Close()
		}
	}()
}

func (b *bridge) close() {
	close(b.done)
	for _, c := range b.conns {
		c.conn.Close()
	}
}
