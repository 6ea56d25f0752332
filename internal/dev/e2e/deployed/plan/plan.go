package plan

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// Plan describes one end-to-end run of a load test: its cluster, its job, what the target (the server under load) and
// the user do, and the faults. Only the simulator's schedule is not part of it. Times are in seconds.
type Plan struct {
	Name string

	// The cluster has a gate, and in each of the datacenters "x" and "y" the nodes "x-m1", "x-w1" and "x-w2", with two
	// cores for each worker. The command runs on the node "user".
	TwoDatacenters bool `yaml:",omitempty"`
	Standby        bool `yaml:",omitempty"` // each datacenter also has the manager "x-m2"
	NoLedger       bool `yaml:",omitempty"`
	Local          bool `yaml:",omitempty"` // there is no cluster, and the command sends the load itself

	Workflows  []Workflow  // their names are "a" and "b"
	Thresholds []Threshold `yaml:",omitempty,flow"`
	WarmUp     float64     `yaml:",omitempty"` // the first part of the load, which is not measured
	Degrade    bool        `yaml:",omitempty"` // no other worker takes over lost load
	AcceptLost bool        `yaml:",omitempty"` // the job passes even if some outcomes are unknown
	Lenient    bool        `yaml:",omitempty"` // late requests and late reports do not prevent a verdict

	// FindRate makes the thresholds the criteria of `run --find-rate`.
	FindRate bool `yaml:",omitempty"`
	// Compare runs the job against a healthy target first, and then has `windtunnel compare` judge the p95 of both
	// runs.
	Compare bool `yaml:",omitempty"`

	Capacity float64   `yaml:",omitempty"` // requests a second that the target serves, in a queue; 0: no limit
	Episodes []Episode `yaml:",omitempty,flow"`
	Actions  []Action  `yaml:",omitempty,flow"`
	Faults   []Fault   `yaml:",omitempty,flow"`

	Expect *Expectation `yaml:",omitempty"`
}

// Workflow is a workflow of the job. It has a Rate or Users.
type Workflow struct {
	Rate, Users int     `yaml:",omitempty"`
	Lasts       float64 `yaml:",omitempty"`
	Iterations  int     `yaml:",omitempty"` // in all, in place of Lasts
	Cores       int     `yaml:",omitempty"` // 0: one
	Connections int     `yaml:",omitempty"`
	Retries     int     `yaml:",omitempty"`
	Redirects   int     `yaml:",omitempty"`
	Check       Check   `yaml:",omitempty"`
	Pause       float64 `yaml:",omitempty"` // after an iteration
	// Steps has the pause after each step. The steps of workflow "a" are "a1", "a2" and so on.
	Steps []float64 `yaml:",omitempty,flow"`
	// Function runs a Go function with two steps in place of plain requests.
	Function bool `yaml:",omitempty"`
	After    bool `yaml:",omitempty"` // the workflow waits for "a"
	// NeedsValue makes a workflow with After use a value from the response to "a".
	NeedsValue bool `yaml:",omitempty"`
}

// Check is a key under `checks` in a job file. A healthy response passes every check.
type Check string

// These two checks are special. All other checks reject a response whose content is not the usual one.
const (
	CheckStatus Check = "status" // it also accepts the status 500
	CheckTime   Check = "time"   // it rejects a response that takes MaxTime or longer
)

// MaxTime is the limit of CheckTime.
const MaxTime = 0.5

// Threshold is "Figure{part} < Limit", or ">" for rate and requests. The unit of Limit is milliseconds, percent,
// requests, or requests a second.
type Threshold struct {
	Figure                     string // the metric, such as "p95"
	Workflow, Step, Datacenter string `yaml:",omitempty"`
	Limit                      float64
	Abort                      bool `yaml:",omitempty"` // crossing the threshold stops the job
}

// Behavior is what the target does with a request.
type Behavior string

// The behaviors of the target.
const (
	Healthy Behavior = ""
	Slow    Behavior = "slow"
	Fails   Behavior = "fails"   // it responds with status 500
	Busy    Behavior = "busy"    // it responds with status 503, which invites a retry
	Garbles Behavior = "garbles" // it responds with status 203, and a body that reports an error
	Moves   Behavior = "moves"   // it redirects once, to a URL that does not redirect
	Hangs   Behavior = "hangs"   // it does not respond until the client gives up
	Drops   Behavior = "drops"   // it closes the connection
	Crashes Behavior = "crashes" // it refuses all connections from then on
)

// The response times of the target, and the timeout of a request.
const (
	QuickTime = 0.02
	SlowTime  = 0.8
	Timeout   = 3.0
)

// Episode is a period in which the target misbehaves. From counts from the target's first request.
type Episode struct {
	Target         Behavior
	From           float64 `yaml:",omitempty"`
	Lasts          float64 `yaml:",omitempty"` // 0: until the end
	Workflow, Step string  `yaml:",omitempty"` // empty: all
}

// Covers reports whether the episode applies to a request of a step at a time.
func (e Episode) Covers(workflow, step string, at float64) bool {
	return at >= e.From && (e.Lasts == 0 || at < e.From+e.Lasts) &&
		cmp.Or(e.Workflow, workflow) == workflow && cmp.Or(e.Step, step) == step
}

// Verb is a kind of action.
type Verb string

// What the user may do.
const (
	Interrupt Verb = "interrupt" // Ctrl-C
	Terminate Verb = "terminate" // SIGTERM for the command
	Cancel    Verb = "cancel"
	Pause     Verb = "pause"
	Resume    Verb = "resume"
	SetRate   Verb = "rate" // changes the rate of workflow "a"
)

// Action is what the user does, at a time since the start of the command.
type Action struct {
	Do   Verb
	At   float64
	Rate int `yaml:",omitempty"`
}

// FaultKind is a kind of fault.
type FaultKind string

// The kinds of faults. The network faults (Split, Deaf, Mute, BlackHole) affect a node's links toward the gate, or all
// links if the node is the gate.
const (
	Kill      FaultKind = "kill"
	PowerCut  FaultKind = "power"
	Shutdown  FaultKind = "term"
	Stall     FaultKind = "pause"
	Split     FaultKind = "split"      // a partition in both directions
	Deaf      FaultKind = "deaf"       // the node receives nothing
	Mute      FaultKind = "mute"       // the node's packets are dropped
	BlackHole FaultKind = "black hole" // existing connections drop all packets; new connections work
	SlowDisk  FaultKind = "slow disk"  // each operation takes as long as the fault lasts
	FullDisk  FaultKind = "full disk"
	Clock     FaultKind = "clock" // the wall clock is wrong by Fault.Ahead
)

// Fault hits a node, at a time since the start of the command.
type Fault struct {
	Kind  FaultKind
	Node  string
	At    float64
	Lasts float64 `yaml:",omitempty"` // .inf: the fault does not end
	Ahead float64 `yaml:",omitempty"` // the error of the wall clock, for Clock and after a PowerCut
}

// End returns when the fault ends.
func (f Fault) End() float64 { return f.At + f.Lasts }

// EndsProcess reports whether the node's process ends.
func (f Fault) EndsProcess() bool { return f.Kind == Kill || f.Kind == PowerCut || f.Kind == Shutdown }

// Role is the role of a node.
type Role int

// The roles.
const (
	User Role = iota
	Gate
	Manager
	Worker
)

// RoleOf returns the role of a node.
func RoleOf(node string) Role {
	switch {
	case node == "gate":
		return Gate
	case strings.Contains(node, "-m"):
		return Manager
	case strings.Contains(node, "-w"):
		return Worker
	}
	return User
}

// Expectation is the result that a hand-written plan must have, in addition to what package oracle checks in every run.
type Expectation struct {
	Code int // the exit code of the command
	// State is the expected state of the result. If it is set, the result must also account for each request that the
	// target has received, name the Lost workers, and have successors for them.
	State  string   `yaml:",omitempty"`
	Lost   []string `yaml:",omitempty,flow"` // the lost workers, except those that handed their load over
	Prints []string `yaml:",omitempty"`      // texts that the command must print
}

// Datacenters returns the names of the datacenters.
func (p *Plan) Datacenters() []string {
	if p.TwoDatacenters {
		return []string{"x", "y"}
	}
	return []string{"x"}
}

// Nodes returns the nodes in the order in which they start.
func (p *Plan) Nodes() (nodes []string) {
	if p.Local {
		return []string{"user"}
	}
	for _, dc := range p.Datacenters() {
		nodes = append(nodes, dc+"-m1")
		if p.Standby {
			nodes = append(nodes, dc+"-m2")
		}
		nodes = append(nodes, dc+"-w1", dc+"-w2")
	}
	return slices.Concat([]string{"gate"}, nodes, []string{"user"})
}

// Calm returns when the last fault ends. It ignores faults that never end.
func (p *Plan) Calm() (at float64) {
	for _, f := range p.Faults {
		if !math.IsInf(f.Lasts, 1) {
			at = max(at, f.End())
		}
	}
	return at
}

// Has reports whether a workflow meets a condition.
func (p *Plan) Has(is func(Workflow) bool) bool { return slices.ContainsFunc(p.Workflows, is) }

// Crash returns the episode in which the target crashes, if there is one.
func (p *Plan) Crash() (_ Episode, found bool) {
	for _, e := range p.Episodes {
		if e.Target == Crashes {
			return e, true
		}
	}
	return Episode{}, false
}

// NameOf returns the name of the workflow at an index.
func NameOf(workflow int) string { return "ab"[workflow : workflow+1] }

// Requests returns the number of requests in an iteration.
func (w Workflow) Requests() int {
	if w.Function {
		return 2
	}
	return max(len(w.Steps), 1)
}

// LongestRequest returns how long a request may take, with its retries and the waits between them.
func (w Workflow) LongestRequest() float64 { return Timeout + float64(w.Retries)*(Timeout+1) }

// Pauses returns the length of all pauses of an iteration.
func (w Workflow) Pauses() float64 {
	sum := w.Pause
	for _, pause := range w.Steps {
		sum += pause
	}
	return sum
}
