package dbstate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// Host is a test's link to the host of its cluster. It takes no lock, because that would change the schedule of every
// test, and a search runs one goroutine at a time.
type Host struct {
	T testing.TB

	faulted     bool
	idleSession *session // the database session that is kept open between two reads of the tables; nil after a fault
}

// Do asks for an action, and waits until it has taken effect. An error ends the test.
func (h *Host) Do(r control.Request) control.Reply {
	h.T.Helper()
	reply, err := h.Send(r)
	if err != nil {
		h.T.Fatalf("%v", err)
	}
	return reply
}

// Send is like Do, but returns the error.
func (h *Host) Send(r control.Request) (reply control.Reply, _ error) {
	h.note(r.Action)
	conn, err := net.Dial("tcp", control.Address)
	if err == nil {
		defer conn.Close()
		err = json.NewEncoder(conn).Encode(r)
	}
	if err == nil {
		err = json.NewDecoder(conn).Decode(&reply)
	}
	if err == nil && reply.Error != "" {
		err = errors.New(reply.Error)
	}
	if err != nil {
		return reply, fmt.Errorf("cluster: %s %s: %w", r.Action, r.Node, err)
	}
	return reply, nil
}

// Faulted reports whether the test has injected a fault into the current cluster.
func (h *Host) Faulted() bool { return h.faulted }

//go:norace
func (h *Host) note(action control.Action) {
	switch action {
	case control.Clear, control.Disturb, control.Kill, control.PowerOff, control.Pause, control.Signal,
		control.Partition, control.Split, control.BreakDisk, control.CutPower:
		h.faulted = action != control.Clear
		h.closeIdle() // An idle session would attract faults meant for the service, and hold up a graceful shutdown.
	default:
	}
}

//go:norace
func (h *Host) closeIdle() {
	if idle := h.idleSession; idle != nil {
		h.idleSession = nil
		idle.Close()
	}
}

// recoveryTime is how long a server may take to accept a connection.
const recoveryTime = 2 * time.Minute

// maxQueryTime is how long the statements on one connection may wait, in virtual time.
const maxQueryTime = 5 * time.Minute

// Connect opens a session with a database server, and waits if the server is still starting. It does not call t.Helper:
// that would be one more scheduling point, and failure files name a delay by the number of its point.
func Connect[S dbwire.Session](
	name, address, database string, logIn func(io.ReadWriteCloser, string) (S, error),
) (session S, _ net.Conn, _ error) {
	for deadline := time.Now().Add(recoveryTime); ; time.Sleep(100 * time.Millisecond) {
		conn, err := net.DialTimeout("tcp", address, recoveryTime)
		if err == nil {
			_ = conn.SetDeadline(time.Now().Add(maxQueryTime)) // This cannot fail on an open connection.
			if session, err = logIn(conn, database); err == nil {
				return session, conn, nil
			}
			conn.Close()
		}
		if time.Now().After(deadline) {
			return session, nil, fmt.Errorf("connect to %s: %w", name, err)
		}
	}
}
