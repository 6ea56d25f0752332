package envtest

import (
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// World is an implementation of core.Env under test, simulated or real. It runs the scripts of this package's checks,
// which test the contract of core.Env.
type World interface {
	// Cannot returns what this world is unable to do, with the reasons.
	Cannot() map[Ability]string
	// Run runs one check, as often as it likes. Each time it calls script, makes the nodes that script returns,
	// runs every body as a task of its node, and waits until all bodies have returned or died with their node.
	// Run then ends the remaining tasks of the nodes. Errors that are reported to the Reporter fail t.
	Run(t *testing.T, script Script)
}

// Ability is an operation on nodes that not every world supports.
type Ability string

// The abilities that checks may need.
const (
	CanStop      Ability = "stop a node in order"
	CanCrash     Ability = "crash a node"
	CanCut       Ability = "cut connections"
	CanStall     Ability = "stall connections"
	CanJumpWall  Ability = "set a wall clock"
	CanShareName Ability = "run two nodes of one peer name"
)

func abilities() []Ability {
	return []Ability{CanStop, CanCrash, CanCut, CanStall, CanJumpWall, CanShareName}
}

// Script returns the nodes of one run of a check, with fresh state. Their bodies report to r.
type Script func(r Reporter, control Control) []Node

// Node is a node of a check. Its boot function does nothing; Body is the only task that the world starts on it.
type Node struct {
	Name string // unique among the nodes of a run
	// PeerName is the node name that peers see; several nodes may share one. The default is Name.
	PeerName string
	Body     func(env core.Env)
}

// Reporter receives the failures of a check. *testing.T is not suitable, because its FailNow may be called only
// by the goroutine of the test.
type Reporter interface {
	Helper()
	Errorf(format string, args ...any)
	// FailNow ends the run: the calling body and all other bodies.
	FailNow()
}

// Control has the operations that a body may request from its world. Each method may wait in env, the caller's
// own environment, and returns when the operation is complete. A script never requests what its world has
// declared as impossible.
type Control interface {
	// MessageLimit returns the maximum length of a message, in bytes.
	MessageLimit() int
	// Via returns the address at which node from reaches node to, which listens at addr. A world that needs no
	// proxy between the nodes returns addr.
	Via(from, to string, addr core.Address) core.Address

	// Stop asks a node to stop, gives its tasks a limited time to return, and ends those that have not.
	Stop(env core.Env, node string)
	// Crash ends a node. When it returns, the node's tasks and their deferred calls have ended.
	Crash(env core.Env, node string)
	// Cut breaks every connection between two nodes. They can connect again.
	Cut(env core.Env, a, b string)
	// Stall holds back all data between two nodes, in both directions, until Release. Connections stay open.
	Stall(env core.Env, a, b string)
	Release(env core.Env, a, b string)
	// JumpWall moves a node's wall clock forwards by d, or backwards if d is negative.
	JumpWall(env core.Env, node string, d time.Duration)
}
