package cluster

import (
	"os"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/internal/control"
)

// Node is a machine. It runs one program at a time. Its methods return when the action has taken effect.
type Node struct {
	c    *Cluster
	name string
}

// Name returns the name by which others reach the machine.
func (n *Node) Name() string { return n.name }

// Start starts a program: a package with a main function, as go build names it, relative to the folder of the test. A
// folder may belong to another module. With a version, as in "example.com/store/cmd/store@v1.4.0", it is that of
// another release. The program has the environment of the test, and finds the files that earlier ones have left: to
// upgrade a node, end its program and start the next release.
//
// The test fails at once if the program ends by itself, and shows what it has printed.
func (n *Node) Start(program string, args ...string) {
	n.c.t.Helper()
	n.do(control.Request{Action: control.Start, Program: program, Args: args, Env: os.Environ()})
}

// Launch is Start for a program that may end by itself, such as a client. Disturb leaves it alone.
func (n *Node) Launch(program string, args ...string) {
	n.c.t.Helper()
	n.do(control.Request{Action: control.Start, Program: program, Args: args, Env: os.Environ(), Ends: true})
}

// Run is Launch and Wait. It also returns what the program has printed.
func (n *Node) Run(program string, args ...string) (output string, code int) {
	n.c.t.Helper()
	n.Launch(program, args...)
	reply := n.do(control.Request{Action: control.Wait})
	return string(reply.Output), reply.Code
}

// PowerOff cuts the power of the machine: its program ends where it is, and what it has not synced may be lost. Others
// notice it by their own timeouts, such as keep-alive, or never.
func (n *Node) PowerOff() { n.c.t.Helper(); n.do(control.Request{Action: control.PowerOff}) }

// Kill ends the program as SIGKILL does. The machine keeps its files and closes its connections.
func (n *Node) Kill() { n.c.t.Helper(); n.do(control.Request{Action: control.Kill}) }

// Restart starts the program again, after PowerOff, Kill, or its end. Without arguments, it has those that it had
// before.
func (n *Node) Restart(args ...string) {
	n.c.t.Helper()
	n.do(control.Request{Action: control.Restart, Args: args})
}

// Pause stops the program, as a virtual machine that is moved. Time passes.
func (n *Node) Pause() { n.c.t.Helper(); n.do(control.Request{Action: control.Pause}) }

// Resume lets a paused program continue.
func (n *Node) Resume() { n.c.t.Helper(); n.do(control.Request{Action: control.Resume}) }

// Signal sends the program a signal, unless it has ended. It may end after that.
func (n *Node) Signal(s syscall.Signal) {
	n.c.t.Helper()
	n.do(control.Request{Action: control.Signal, Signal: int(s)})
}

// SetClock makes the wall clock of the machine wrong: it is ahead of the right time, or behind if by is negative.
func (n *Node) SetClock(by time.Duration) {
	n.c.t.Helper()
	n.do(control.Request{Action: control.SetClock, By: by})
}

// Output returns what the program has printed, also before a Restart.
func (n *Node) Output() string {
	n.c.t.Helper()
	return string(n.do(control.Request{Action: control.Output}).Output)
}

// Wait waits until the program has ended, and returns its exit code: -1 if a signal has ended it.
func (n *Node) Wait() int {
	n.c.t.Helper()
	return n.do(control.Request{Action: control.Wait}).Code
}

func (n *Node) do(r control.Request) control.Reply {
	n.c.t.Helper()
	r.Node = n.name
	return n.c.do(r)
}
