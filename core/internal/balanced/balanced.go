// Package balanced finds the leader among gates that share one address, by DNS or a load balancer.
//
// A connection stays with the gate that accepted it, so a caller that has reached a standby must connect again. The
// address that the standby names is of no use, because callers may reach only the load balancer.
//
// Not promised: that the next connection reaches another gate. A load balancer with affinity prevents that.
package balanced

import (
	"errors"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// LeaveStandby takes the result of a call. If the gates have a single address and it has led to a standby, LeaveStandby
// closes the connection and returns true: the next call may reach another gate. With several addresses it does nothing,
// because each address is then one gate.
func LeaveStandby(endpoint core.Endpoint, gates *role.Gates, err error) bool {
	redialer, ok := endpoint.(peers.Redialer)
	if !ok || gates.Len() > 1 || !errors.Is(err, rpc.StandBy) {
		return false
	}
	redialer.Redial(gates.Current())
	return true
}
