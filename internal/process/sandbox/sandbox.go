// Package sandbox runs real programs, such as a test that was built without the overlay, so that they reach no real
// server.
//
// A command gets a network namespace with only a loopback interface, and so ports of its own. It also runs behind a
// [firewall.Firewall], which blocks the Unix sockets of other programs. Where the system forbids namespaces, the
// command shares the machine's ports, and the firewall blocks the rest, too.
//
//simvet:outside it runs other processes
package sandbox

import (
	"os/exec"

	"github.com/windtunnel/windtunnel/internal/process/firewall"
	"github.com/windtunnel/windtunnel/internal/process/group"
)

// Check returns why Run starts no command on this system, or nil if it does.
func Check() error { return firewall.Check() }

// Run is [group.Run] in a sandbox. The sockets that the command and its descendants create work as usual. If the error
// is no *exec.ExitError, the command may not have run.
func Run(command *exec.Cmd) error { return RunWith(command, func() {}) }

// RunWith is Run with a function that is called when the command has started.
func RunWith(command *exec.Cmd, started func()) error {
	var wall firewall.Firewall
	defer wall.Close()
	return group.RunWith(command, func(command *exec.Cmd) error {
		Unshare(command)
		err := wall.Start(command)
		if err == nil {
			started()
		}
		return err
	})
}
