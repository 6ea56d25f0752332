package cluster

import "github.com/windtunnel/windtunnel/internal/control"

// Fault is a kind of fault that Disturb injects.
type Fault string

// The kinds. Where package sim has the same fault, it has the same name and the same strengths.
const (
	PowerCuts    Fault = "power cut"    // a machine loses its power, at any moment or at an operation of its program
	Crashes      Fault = "crash"        // a program is killed, and the machine stays
	Pauses       Fault = "pause"        // a program is paused, while time passes
	Partitions   Fault = "partition"    // links between nodes fail, in one of the shapes that Disturb lists
	Cuts         Fault = "cut"          // one or all connections of a node break; new ones work
	SlowLinks    Fault = "slow link"    // what a node sends and receives takes 1 to 100 ms longer, or a reply stalls
	Clocks       Fault = "wall skew"    // a wall clock is wrong by 10 ms to 30 s, either way
	SlowDisks    Fault = "slow disk"    // a disk takes 1 ms to 1 s longer for each operation
	FullDisks    Fault = "full disk"    // no file of a disk can grow
	FailingDisks Fault = "failing disk" // 0.1 to 20 % of the operations of a disk fail
)

// Disturb injects faults from now on, until Calm or the end of the test. The run decides which of them happen, when, on
// which node, for how long (100 ms to 12.8 s), and at which operation of its program the power fails. All of them start
// what has ended again. The search looks for the faults that matter, and reports those that a failure needs.
//
// A partition cuts some servers off from all others and from the test, or makes them lose 2 to 60 % of their packets.
// Or the test reaches all servers, and they are split: in two, with the busiest one alone, in one direction only, with
// a bridge, or flapping.
//
// Three kinds also hit single replies on TCP connections. A cut loses one with its connection. A slow link stalls one
// for up to 12 s, also in a handshake. A pause stops the goroutine that has read one for as long, if it is the test's
// or the reply is a database's.
//
// A run with the default choices has no faults: the test must pass without any.
func (c *Cluster) Disturb(faults ...Fault) {
	c.t.Helper()
	c.disturb(nil, faults)
}

// DisturbNodes is Disturb for some of the servers. The others have no faults, and are to a partition what the test is.
func (c *Cluster) DisturbNodes(nodes []*Node, faults ...Fault) {
	c.t.Helper()
	if len(nodes) == 0 {
		c.t.Fatal("cluster: DisturbNodes needs a node; to disturb all, use Disturb")
	}
	c.disturb(nodes, faults)
}

func (c *Cluster) disturb(nodes []*Node, faults []Fault) {
	c.t.Helper()
	r := control.Request{Action: control.Disturb, Nodes: namesOf(nodes)}
	for _, fault := range faults {
		r.Faults = append(r.Faults, string(fault))
	}
	c.do(r)
}

// Calm ends all faults that Disturb has injected. All programs run again when it returns, though they may not be ready
// yet.
func (c *Cluster) Calm() {
	c.t.Helper()
	c.do(control.Request{Action: control.Calm})
}
