package overlay

import (
	"os/exec"

	"github.com/windtunnel/windtunnel/internal/process/firewall"
	"github.com/windtunnel/windtunnel/internal/process/group"
)

// execute runs the command of a run, and returns the connections that the firewall has refused.
//
// The overlay keeps the sockets of package net in memory. The firewall is for what goes around it: child processes, C
// code and system calls. On a system that has no firewall, the test runs without one.
func (r Run) execute(command *exec.Cmd) (refused []string, err error) {
	var wall firewall.Firewall
	start := wall.Start
	if r.Outside || firewall.Check() != nil {
		start = (*exec.Cmd).Start
	}
	if command.Stdin != nil { // A debugger has the terminal, so it stays in this process group.
		if err = start(command); err == nil {
			err = command.Wait()
		}
		return wall.Close(), err
	}
	err = group.RunWith(command, func(command *exec.Cmd) error {
		err := start(command)
		if err == nil && r.Started != nil {
			r.Started(command.Process)
		}
		return err
	})
	return wall.Close(), err
}
