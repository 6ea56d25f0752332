package gotest

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/control"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// start runs the test. One that turns out to start nodes runs again, as a node of their network.
func (t Test) start(ctx context.Context, run overlay.Run, chooser choice.Chooser) (overlay.Result, error) {
	if !t.Cluster || t.With != nil {
		result, err := t.startOrdinary(ctx, run, chooser)
		if err != nil || !startsNodes(result) {
			return result, err
		}
	}
	run.Env = append(run.Env, control.TestVariable+"=1")
	return t.startNodes(ctx, t.With.withVariables(run), chooser, nil)
}

// startOrdinary runs a test that starts no nodes itself.
func (t Test) startOrdinary(ctx context.Context, run overlay.Run, chooser choice.Chooser) (overlay.Result, error) {
	if t.With != nil {
		return t.startWith(ctx, run, chooser)
	}
	return t.startAlone(ctx, run)
}

// startNodes runs the test as the first node of a network.
func (t Test) startNodes(ctx context.Context, run overlay.Run, chooser choice.Chooser, local *nodes.LocalRun) (
	overlay.Result, error,
) {
	cluster := nodes.Run{
		Test: run, Chooser: chooser, Programs: t.Servers, Keep: t.keep, Assertions: t.Assertions,
		Strategy: clusterStrategy, Debugger: t.debugger, Local: local, JudgesLeaks: t.EndsAll,
	}
	if t.watched != nil {
		cluster.Saw = func(triggers []nodes.Trigger) { t.watched.triggers = triggers }
	}
	result, err := cluster.Start(ctx)
	hideChecks(result.Events)
	hideChecks(result.Delays)
	return result, err
}

// hideChecks removes the functions of packages sim/cluster and sim/check from stacks: a report names the line of the
// test that calls them.
func hideChecks(points []overlay.Taken) {
	const sim = "github.com/windtunnel/windtunnel/sim/"
	for i := range points {
		points[i].Stack = slices.DeleteFunc(points[i].Stack, func(frame overlay.Frame) bool {
			return strings.HasPrefix(frame.Function, sim+"cluster.") ||
				strings.HasPrefix(frame.Function, sim+"check.") ||
				strings.HasPrefix(frame.Function, "github.com/windtunnel/windtunnel/internal/dbwire.")
		})
	}
}

// clusterStrategy returns the strategy for the run of a seed. Each delay takes time for the other nodes, and a program
// may have thousands of points until it answers: with more delays, it would seem to hang.
func clusterStrategy(seed uint64) overlay.Strategy {
	frequencies := [...]uint64{100, 300, 1000, 3000}
	switch pick := seed >> 16; seed >> 8 % 4 {
	case 0:
		return overlay.Strategy{Early: 2}
	case 1:
		return overlay.Strategy{Ranked: 1}
	default:
		return overlay.Strategy{Every: frequencies[pick%uint64(len(frequencies))], Ranked: 16}
	}
}

// startsNodes reports whether a test has asked for a cluster.
func startsNodes(r overlay.Result) bool { return bytes.Contains(r.Output, []byte(control.Wanted)) }

// brokenInvariant describes the first invariant that the test of a cluster has found broken. It is not ok if there is
// none.
func brokenInvariant(f *explore.Failure, output string) bool {
	broken, ok := control.FirstBroken(output)
	if ok {
		f.Key, f.Invariant, f.Message, f.At, f.Who = broken.Name, true, broken.Message, broken.At, "test"
	}
	return ok
}

// nodeFailure describes the failure of a test whose node has exited unexpectedly, crashed, or had a data race.
func (t Test) nodeFailure(f *explore.Failure, ended control.Ended) {
	node := "node " + ended.Node
	f.Who, f.At = ended.Node, ended.At
	switch {
	case strings.Contains(ended.Output, quitSignal): // the host has stopped it
		t.stacks(f, waitsOutside, node+" waits for something outside of the cluster:", ended.Output)
		return
	case t.crash(f, ended.Output):
	case strings.Contains(ended.Output, raceWarning):
		t.race(f, ended.Output)
		f.Message = node + ": " + f.Message
		return
	default:
		f.Key, f.Message = node+" ends", lastLines(ended.Output, 10)
	}
	f.Message = fmt.Sprintf("%s has ended by itself, exit code %d\n%s", node, ended.Code, f.Message)
}
