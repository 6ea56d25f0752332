package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/assert"
)

// FaultLimit keeps the faults of a workload within what the system promises to survive. The zero value is no limit.
type FaultLimit struct {
	// Nodes is how many nodes may be faulty at a time, such as (len(servers)-1)/2 for a minority. A partition counts
	// for the nodes on one of its sides. Faults of single replies and actions do not count.
	Nodes int
	// Recovery is how long a node still counts as faulty after its fault, while it catches up. 0 means 5 s.
	Recovery time.Duration
}

// Action is something that an operator does to a running system, such as a transfer of leadership or a snapshot. While
// the faults of a workload last, the run decides when it happens, and at which server. One action runs at a time.
type Action struct {
	Name string // Name identifies the action in reports and failure files. It must not contain a slash.
	// Do must return when its context ends, after 10 s. An error does not fail the test, because faults can cause one.
	// The search reports an action that never succeeds.
	Do func(ctx context.Context, server string) error
}

const (
	defaultRecovery = 5 * time.Second
	actionTimeout   = 10 * time.Second
)

// faultPlan has the fields by which all workloads describe their faults.
type faultPlan struct {
	faults         []Fault
	disturbed      []*Node // the only nodes that have faults; all if it is empty
	limit          FaultLimit
	actions        []Action
	allMustRecover bool // the test fails unless every server works again after the faults
}

func (p faultPlan) validate() error {
	switch l := p.limit; {
	case l.Nodes < 0, l.Nodes == 0 && l.Recovery != 0:
		return fmt.Errorf("its Limit.Nodes is %d, must be at least 1", l.Nodes)
	case l.Recovery < 0 || l.Recovery > maxWorkloadTime:
		return fmt.Errorf("its Limit.Recovery is %v, must be 0 to %v", l.Recovery, maxWorkloadTime)
	}
	for i, a := range p.actions {
		if a.Do == nil || a.Name == "" || strings.Contains(a.Name, "/") {
			return errors.New("each of its Actions needs Do, and a Name without a slash")
		}
		if p.actionIndex(a.Name) < i {
			return fmt.Errorf("two of its Actions have the name %q", a.Name)
		}
	}
	return nil
}

func (p faultPlan) actionIndex(name string) int {
	return slices.IndexFunc(p.actions, func(a Action) bool { return a.Name == name })
}

// kinds returns the faults, and one more Fault for each action, so that the host schedules actions like faults.
func (p faultPlan) kinds() []Fault {
	kinds := slices.Clip(p.faults)
	for _, a := range p.actions {
		kinds = append(kinds, Fault(control.ActionPrefix+a.Name))
	}
	return kinds
}

func (l FaultLimit) recovery() time.Duration { return cmp.Or(l.Recovery, defaultRecovery) }

// startOperator starts a goroutine that performs the actions that the run draws, until Cluster.Calm ends the faults.
// wait returns when the last action has ended.
func (w *workload) startOperator() (wait func()) {
	if len(w.actions) == 0 {
		return func() {}
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		// The host replies with the action's name in Output and its server in Node, or with Absent once the faults have
		// ended. Each request reports the error of the previous action in Args.
		for next := (control.Request{Action: control.NextAction, Nodes: namesOf(w.servers)}); ; {
			reply, err := w.c.host.Send(next)
			if err != nil {
				w.c.t.Error(err)
			}
			if err != nil || reply.Absent {
				return
			}
			next.Args = nil
			if err := w.actions[w.actionIndex(string(reply.Output))].perform(reply.Node); err != nil {
				next.Args = []string{err.Error()}
			}
		}
	}()
	return func() { <-ended }
}

// perform runs the action at a server. It calls assert.Sometimes through a variable, because `windtunnel test` lists
// each direct call in a binary's source as a coverage state, even for tests without actions.
func (a Action) perform(server string) error {
	ctx, cancel := context.WithTimeout(context.Background(), actionTimeout)
	defer cancel()
	err := a.Do(ctx, server)
	sometimes := assert.Sometimes
	sometimes(err == nil, "the action "+a.Name+" succeeds")
	return err
}

// restartAll stops all servers that may have faults, and then starts them again. Under a FaultLimit, it restarts only
// that many at a time.
func (w *workload) restartAll(stop func(*Node)) {
	w.c.t.Helper()
	nodes := w.disturbed
	if len(nodes) == 0 {
		nodes = w.servers
	}
	for group := range slices.Chunk(nodes, cmp.Or(w.limit.Nodes, len(nodes))) {
		if len(group) < len(nodes) {
			time.Sleep(w.limit.recovery())
		}
		for _, n := range group {
			stop(n)
		}
		for _, n := range group {
			n.Kill() // A node that is listed twice has been restarted already, so end its program first.
			n.Restart()
		}
	}
}
