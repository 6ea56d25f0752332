package guest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// ErrNoStart is the error for a server that exits at once, as for a wrong setting.
var ErrNoStart = errors.New("does not start")

// alone is a PostgreSQL or a MySQL that runs outside of a cluster. Its time passes while the host waits for it.
type alone struct {
	machine *Machine
	conns   []*localConn // The ID of each is its index plus 1.

	hasResponded bool
}

// runAlone starts the server, lets a function use it, and shuts it down.
func (p *Program) runAlone(ctx context.Context, f *Folder, args []string, seed uint64, use func(*alone) error) error {
	log, err := os.CreateTemp(f.path, "log")
	if err != nil {
		return err
	}
	defer os.Remove(log.Name())
	defer log.Close()
	server := &alone{}
	server.machine, err = Start(ctx, Config{
		Program: p, Args: args, Folder: f, Output: log, Seed: seed, Now: shm.Epoch, Skew: int64(SetupSkew),
		Send: server.receive,
	})
	if err != nil {
		return err
	}
	defer server.machine.Stop()
	err = use(server)
	switch {
	case server.machine.err != nil: // That is the cause of whatever else has failed.
		return server.machine.err
	case server.machine.Ended() && !server.hasResponded:
		printed, _ := os.ReadFile(log.Name()) // The error says enough without it.
		return fmt.Errorf("%s %w:\n%s", p.Name, ErrNoStart, bytes.TrimSpace(printed))
	case err != nil:
		return err
	}
	return server.machine.shutDown()
}

// dial connects to the server from 127.0.0.1, as soon as it listens.
func (a *alone) dial() (io.ReadWriteCloser, error) {
	const loopback, port = 127<<24 | 1, 50000
	conn := &localConn{machine: a.machine, id: uint64(len(a.conns) + 1)}
	a.conns = append(a.conns, conn)
	serverPort := uint32(control.PostgresPort)
	if a.machine.config.Program.IsMySQL() {
		serverPort = control.MySQLPort
	}
	connects := func() bool { return a.machine.Dial(conn.id, serverPort, loopback, port) }
	if err := a.machine.runUntil(connects); err != nil {
		return nil, err
	}
	a.machine.Accept()
	return conn, nil
}

func (a *alone) receive(e Event) {
	c := a.conns[e.Conn-1]
	c.received.Write(e.Data)
	a.hasResponded = a.hasResponded || len(e.Data) > 0
	c.closed = c.closed || e.Kind == shm.FrameEnd || e.Kind == shm.FrameReset
}

// localConn is a connection from the host to a server that runs alone.
type localConn struct {
	machine  *Machine
	id       uint64
	received bytes.Buffer
	closed   bool
}

func (c *localConn) Write(data []byte) (int, error) {
	if !c.machine.Receive(Event{Kind: shm.FrameData, Conn: c.id, Data: data}) {
		return 0, io.ErrClosedPipe
	}
	return len(data), nil
}

func (c *localConn) Read(data []byte) (int, error) {
	if err := c.machine.runUntil(func() bool { return c.received.Len() > 0 || c.closed }); err != nil {
		return 0, err
	}
	return c.received.Read(data)
}

func (c *localConn) Close() error {
	c.machine.Receive(Event{Kind: shm.FrameEnd, Conn: c.id})
	return nil
}
