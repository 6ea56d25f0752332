package guest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// ErrNoStart is the error for a server that exits at once, as for a wrong setting.
var ErrNoStart = errors.New("does not start")

// SetupSkew sets a server's clock back during migrations, so that their rows have earlier timestamps than any row that
// a run writes.
const SetupSkew = -time.Hour

// Standalone is a server that runs outside of a cluster. Its time passes while the host waits for it.
type Standalone struct {
	machine *Machine     // runs the server's processes under simulation
	conns   []*localConn // The ID of each is its index plus 1.

	hasResponded, awaited bool // whether the server has sent any data; whether Wait was called
}

// RunStandalone starts the server, lets a function use it, and shuts it down.
func (p *Program) RunStandalone(
	ctx context.Context, f *Folder, args []string, seed uint64, use func(*Standalone) error,
) error {
	log, err := os.CreateTemp(f.path, "log")
	if err != nil {
		return err
	}
	defer os.Remove(log.Name())
	defer log.Close()
	server := &Standalone{}
	server.machine, err = Start(ctx, Config{
		Program: p, Args: args, Folder: f, Output: log, Seed: seed, Now: shm.Epoch, Skew: int64(SetupSkew),
		Send: server.receive,
	})
	if err != nil {
		return err
	}
	err = use(server)
	silent := server.machine.Ended() && !server.hasResponded
	if err == nil {
		err = server.machine.shutDown()
	}
	switch exit := server.machine.Stop().ProcessState; {
	case server.machine.err != nil: // An error of the machine is the cause of whatever else has failed.
		return server.machine.err
	case silent && !(server.awaited && exit.Success()):
		printed, _ := os.ReadFile(log.Name()) // The error is still useful without the log.
		return fmt.Errorf("%s %w:\n%s", p.Name, ErrNoStart, bytes.TrimSpace(printed))
	}
	return err
}

// Dial connects to the server from 127.0.0.1, as soon as it listens.
func (a *Standalone) Dial() (io.ReadWriteCloser, error) {
	const loopback, port = 127<<24 | 1, 50000
	conn := &localConn{machine: a.machine, id: uint64(len(a.conns) + 1)}
	a.conns = append(a.conns, conn)
	connects := func() bool { return a.machine.Dial(conn.id, uint32(a.machine.config.Program.Port), loopback, port) }
	if err := a.machine.runUntil(connects); err != nil {
		return nil, err
	}
	a.machine.Accept()
	return conn, nil
}

// Wait lets the server run until it exits. If its exit code is 0, RunStandalone succeeds.
func (a *Standalone) Wait() error {
	a.awaited = true
	return a.machine.runUntil(a.machine.Ended)
}

func (a *Standalone) receive(e Event) {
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

// maxSetupWait is for how long, in virtual time, the host waits for a server that runs alone.
const maxSetupWait = 10 * time.Minute

// runUntil lets time pass for a server that runs alone, until a condition holds.
func (m *Machine) runUntil(done func() bool) error {
	for limit := m.now + int64(maxSetupWait); !done(); m.RunTimers(m.Next() + 1) {
		switch {
		case m.err != nil:
			return m.err
		case m.Ended():
			return errors.New("the server has exited")
		case m.Next() > limit:
			return fmt.Errorf("the server has not responded for %v of virtual time", maxSetupWait)
		}
	}
	return m.err
}

// AwaitListener advances virtual time until a new server accepts connections. Valkey sleeps before it listens.
func (m *Machine) AwaitListener() error {
	return m.runUntil(m.network.listens)
}

// shutDown ends a supported database cleanly, so that its next start needs no recovery.
func (m *Machine) shutDown() error {
	m.Signal(m.config.Program.StopSignal)
	return m.runUntil(m.Ended)
}

// Save shuts a supported database down, and copies its files to a new folder.
func (m *Machine) Save(path string) error {
	if err := m.shutDown(); err != nil {
		return err
	}
	return m.config.Folder.CopyTo(path)
}
