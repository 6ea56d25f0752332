// Package sockets finds out before any load whether this machine can give each user a connection of its own.
//
// A connection takes one of the process's files, and one of the machine's local ports for the address that it goes to.
// The command calls [Check] for a whole job on this machine, and each engine calls [Reserve] for its part of a job.
// Users who connect to several hosts, or send requests in parallel, need more connections than these functions count. A
// request without a connection is then not sent, and the job has no verdict.
//
//simvet:outside it reads the limits of the machine
package sockets

import (
	"fmt"
	"os"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core/load"
)

// spare is how many files the process needs besides the users' connections. Up to this many users also fit on any
// machine, so they are not checked.
const spare = 100

// reserved counts the users of this process that have connections of their own.
var reserved atomic.Int64

// Users returns how many users of a plan have connections of their own. Only a closed plan has users; other plans have
// a rate.
func Users(plan load.Plan, target *load.Target) int64 {
	if !plan.Closed || !target.OwnConnections {
		return 0
	}
	return int64(plan.Users())
}

// Reserve returns an error unless the users of an assignment fit beside the users that the process has already.
// Otherwise release must be called when their connections are closed.
func Reserve(a *load.Assignment) (release func(), err error) {
	users := Users(a.Plan, &a.Target)
	release = func() { reserved.Add(-users) }
	if err := Check(reserved.Add(users), users); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// Check returns an error if the process cannot open a file for each of all users, or if the machine lacks local ports
// for the users that connect to one address.
func Check(all, toOneAddress int64) error {
	if all <= spare || toOneAddress == 0 {
		return nil
	}
	return limits{maxFiles(), localPorts()}.check(all, toOneAddress)
}

// limits are a machine's limits on open files and local ports. 0 is unknown.
type limits struct{ files, ports int64 }

func (l limits) check(all, toOneAddress int64) error {
	const otherwise = "use more machines, or let the users share http.connections"
	switch {
	case l.files > 0 && all+spare > l.files:
		return fmt.Errorf("%d users need a connection each, but the process may open only %d files: raise the limit "+
			"to %d with ulimit -n, %s", all, l.files, all+spare, otherwise)
	case l.ports > 0 && toOneAddress > l.ports:
		return fmt.Errorf("%d users need a connection each, but the machine has only %d local ports: widen "+
			"net.ipv4.ip_local_port_range, %s", toOneAddress, l.ports, otherwise)
	}
	return nil
}

// localPorts returns the number of ports from which Linux connects, and 0 on other systems.
func localPorts() int64 {
	var first, last int64
	text, _ := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range") // a missing file has no numbers
	if _, err := fmt.Sscan(string(text), &first, &last); err != nil {
		return 0
	}
	return last - first + 1
}
