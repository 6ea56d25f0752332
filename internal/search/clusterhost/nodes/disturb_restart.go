package nodes

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// The variants (shapes) of a graceful restart. Failure files record their numbers.
const (
	restartOne     = iota // One server restarts.
	restartRolling        // All servers restart, one after the other.
	restartShapes
)

// gracePeriod is how long a program may take to shut down before it is killed. It is the default of Kubernetes.
const gracePeriod = 30 * time.Second

// A shutdown is the part of a graceful restart between the signal and the exit of the program.
type shutdown struct {
	disturbance *disturbance  // the period of faults to which the restart belongs
	began       int64         // began is when the program got the signal.
	downtime    time.Duration // downtime passes between the exit and the start, and again before the next node stops.
	remaining   []*node       // remaining are the nodes that a rolling restart has yet to stop.
	required    bool          // required says that the program is not killed, but must exit.
	hangs       bool          // hangs says that a required exit has not happened in time.
}

// restartGracefully begins a restart as a deployment does it. The episode ends by itself, so there is nothing to undo.
func (in *injector) restartGracefully(e *episode, n *node) func() {
	if !n.canShutDown() {
		return nil
	}
	s := shutdown{disturbance: in.faultPlan, downtime: e.lasts}
	if e.shape == restartRolling {
		targets := in.targets()
		first := slices.Index(targets, n)
		s.remaining = slices.Concat(targets[first+1:], targets[:first])
	}
	in.beginShutdown(n, s, e.fault)
	if len(s.remaining) > 0 {
		e.fault.Text = "a rolling restart begins: " + e.fault.Text
	}
	return nil
}

// canShutDown reports whether the program of the node runs, and is not shutting down already.
func (n *node) canShutDown() bool { return n.process != nil && !n.Paused && n.shutdown == nil }

// stopSignal returns the signal that stops the program of the node, and its name.
func (n *node) stopSignal() (syscall.Signal, string) {
	if n.database().StopsBySIGINT {
		return syscall.SIGINT, "SIGINT"
	}
	return syscall.SIGTERM, "SIGTERM"
}

// beginShutdown signals the program of a node, and kills it unless it exits within the grace period.
func (in *injector) beginShutdown(n *node, s shutdown, fault *overlay.Fault) {
	signal, name := n.stopSignal()
	fault.Text, fault.Effects = fmt.Sprintf("it gets %s, and starts again %v after its exit", name, s.downtime), 1
	s.began, n.exitExpected, n.shutdown = in.clock.Now, true, &s
	// The frame delivers the signal to the node. Its field Port carries the signal's number.
	in.net.Arrive(n.Endpoint, frame{Kind: shm.FrameSignal, At: in.clock.Now, Port: uint64(signal)})
	in.clock.After(gracePeriod, func() {
		if n.shutdown == &s && !s.required && !in.roster.finished {
			fault.Text += fmt.Sprintf("; it has not exited after %v, and is killed", gracePeriod)
			// Report the shutdown as "not checked" (a gap), with a remedy.
			in.outcome.addGap(fmt.Sprintf("the shutdown of %s, which in some runs takes over %v", n.Name, gracePeriod),
				"in a ready workload, set EveryServer to make one that hangs a failure")
			in.machines.end(n)
		}
	})
}

// requireShutdowns fails the run unless the programs that are shutting down when the faults end exit within the given
// time. Otherwise the kill at the end of the grace period would hide a deadlock. A Go program prints its goroutines
// first, unless it handles SIGQUIT. If within is 0, the programs keep their grace periods.
func (in *injector) requireShutdowns(within time.Duration) {
	for _, n := range in.roster.nodes {
		s := n.shutdown
		if s == nil || within == 0 {
			continue
		}
		s.required = true
		in.clock.After(within, func() {
			if n.shutdown != s {
				return
			}
			_, signal := n.stopSignal()
			s.hangs = true
			in.outcome.entries = append(in.outcome.entries, records.Entry{
				Kind: records.Broken, Name: "every server shuts down", At: in.clock.Passed(),
				Text: fmt.Sprintf("%s has got %s, but has not exited %v after the faults", n.Name, signal, within),
			})
			// Send SIGQUIT after the failure, so that the stack dump does not displace the last output in the report.
			at := in.clock.Now + int64(in.net.MinLatency)
			in.net.Arrive(n.Endpoint, frame{Kind: shm.FrameSignal, At: at, Port: uint64(syscall.SIGQUIT)})
			in.clock.At(at+int64(time.Second), func() { in.machines.end(n) })
		})
	}
}

// endShutdown plans the start of a program that has ended during a graceful restart, for whatever reason.
func (in *injector) endShutdown(n *node) {
	s, life := *n.shutdown, n.incarnation // life identifies the process that has ended
	n.shutdown = nil
	// After a power cut, the signal may still be pending. It must not reach the next process.
	n.Pending = slices.DeleteFunc(n.Pending, func(f frame) bool { return f.Kind == shm.FrameSignal })
	if s.disturbance.ended {
		s.downtime = 0
	}
	in.countAsFaulty(n, s.downtime)
	in.clock.After(s.downtime, func() {
		// The test's call of Calm, which ends all faults, has started the programs that were down. The test may have
		// stopped them again since.
		startedByCalm := s.disturbance.ended && s.downtime > 0
		if n.incarnation == life && !startedByCalm && !in.roster.finished {
			in.machines.restart(n)
		}
		in.replyWhenRestarted()
		in.clock.After(s.downtime, func() { in.continueRolling(s) })
	})
}

// continueRolling stops the next node of a rolling restart. It skips nodes that another fault has stopped.
func (in *injector) continueRolling(s shutdown) {
	next := slices.IndexFunc(s.remaining, (*node).canShutDown)
	if s.disturbance.ended || next < 0 {
		return
	}
	n := s.remaining[next]
	if !in.admitFault(s.downtime, n) {
		in.clock.After(s.downtime, func() { in.continueRolling(s) })
		return
	}
	s.remaining = s.remaining[next+1:]
	fault := in.addFault(gracefulRestart, n.Name)
	in.beginShutdown(n, s, fault)
	fault.Text = "the rolling restart continues: " + fault.Text
}

// replyWhenRestarted replies to the test's calls of Cluster.Calm, unless a program is still shutting down. Calm ends
// all faults and promises that all programs run. Killing a program before its grace period has ended would be a crash
// that the test has not asked for.
func (in *injector) replyWhenRestarted(calls ...func(control.Reply)) {
	in.pendingCalms = append(in.pendingCalms, calls...)
	if slices.ContainsFunc(in.roster.nodes, func(n *node) bool { return n.shutdown != nil }) {
		return
	}
	for _, respond := range in.pendingCalms {
		respond(control.Reply{})
	}
	in.pendingCalms = nil
}
