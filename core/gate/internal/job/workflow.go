package job

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// workflow is one workflow of a job, with its share in each datacenter.
type workflow struct {
	state        protocol.WorkflowState
	message      string
	phase        phase
	openedAt     stats.Time        // when the workflow's attempts were opened
	openedBehind time.Duration     // how far the clock of the workers was behind openedAt
	end          protocol.EndState // set once the workflow is decided, that is, its outcome is final
	timedOut     bool              // the workflow was decided because time was up
	firstWholeAt stats.Time        // when the first share became whole (see share.whole); phaseCompleting began then
	revision     uint64            // revision of the aggregated result; 0 until there is one
	shares       []share

	// Not stored.
	spec          *protocol.WorkflowSpec // without request definitions
	queuePosition uint32                 // the workflow's position in the queue
	progress      progressMark           // the progress of the workflow's load
}

// Fields implements wire.Message.
func (w *workflow) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &w.state)
	c.String(2, &w.message)
	wire.Enum(c, 3, &w.phase)
	wire.Int(c, 4, &w.openedAt)
	wire.Enum(c, 5, &w.end)
	c.Bool(6, &w.timedOut)
	wire.Int(c, 7, &w.firstWholeAt)
	c.Uint64(8, &w.revision)
	wire.List(c, 9, &w.shares)
	c.Duration(10, &w.openedBehind)
}

// share is a workflow's part in one datacenter.
type share struct {
	involved   bool            // its manager may have allocated cores for it
	split      *protocol.Split // how the manager has divided the share into shards, one for each worker
	whyRefused string          // why it was not dispatched, once that is final
	invalid    bool            // it was refused as invalid
	attempts   []uint64        // number of each shard's current attempt; empty until attempts are opened
	// The datacenter's latest result.
	statement
	whole    bool // the result covers the current attempts, and each has sent its final entry or is closed
	included bool // the workflow's aggregated result includes this share

	// Not stored.
	job, datacenter string
	spec            protocol.WorkflowSpec // its plan is the share, and its target is filled in when it starts
	manager         uint64                // incarnation of the manager that was called
}

// Fields implements wire.Message.
func (x *share) Fields(c *wire.Coder) {
	c.Bool(1, &x.involved)
	wire.Optional(c, 2, &x.split)
	c.String(3, &x.whyRefused)
	c.Uint64s(4, &x.attempts)
	c.Bool(5, &x.received)
	wire.Nested(c, 6, &x.result)
	c.Bool(7, &x.whole)
	c.Bool(8, &x.included)
	c.Bool(9, &x.invalid)
}

func (j *Job) all() iter.Seq2[int, *workflow]   { return pointers(j.workflows) }
func (w *workflow) all() iter.Seq2[int, *share] { return pointers(w.shares) }

func pointers[T any](list []T) iter.Seq2[int, *T] {
	return func(yield func(int, *T) bool) {
		for i := range list {
			if !yield(i, &list[i]) {
				return
			}
		}
	}
}

// shares yields every share of the job, with its workflow.
func (j *Job) shares(yield func(*workflow, *share) bool) {
	for _, w := range j.all() {
		for _, x := range w.all() {
			if !yield(w, x) {
				return
			}
		}
	}
}

// shareOf returns a share by its names, or nil.
func (j *Job) shareOf(name, datacenter string) (*workflow, *share) {
	for w, x := range j.shares {
		if w.spec.Name == name && x.datacenter == datacenter {
			return w, x
		}
	}
	return nil, nil
}

// datacenters lists, each once, the datacenters that have a share x for which is(x) is true.
func (j *Job) datacenters(is func(*share) bool) (names []string) {
	for _, x := range j.shares {
		if is(x) && !slices.Contains(names, x.datacenter) {
			names = append(names, x.datacenter)
		}
	}
	return names
}

// streams yields the current attempt of every shard.
func (x *share) streams(yield func(stats.Stream) bool) {
	for shard := 0; shard < len(x.attempts); shard++ { // yield may shorten attempts
		if !yield(x.stream(shard)) {
			return
		}
	}
}

// stream returns the current attempt of a shard.
func (x *share) stream(shard int) stats.Stream {
	return stats.Stream{
		Job: x.job, Datacenter: x.datacenter, Workflow: x.spec.Name, Shard: uint32(shard),
		Attempt: uint32(x.attempts[shard]),
	}
}

func (x *share) isInvolved() bool { return x.involved }
func (x *share) isOpened() bool   { return len(x.attempts) > 0 }
func (x *share) isAwaited() bool  { return x.isOpened() && !x.whole }

// isCut reports whether the datacenter has stopped its load before the end of the plan. Either this gate requested the
// stop, or the deadline passed while no gate ran, or an earlier gate sent a cancellation that it could not store; see
// stopUnstored.
func (x *share) isCut() bool {
	return x.whole && slices.ContainsFunc(x.result.Attempts, func(a protocol.AttemptEnd) bool {
		return a.State == protocol.EndStopped
	})
}

// has reports whether the workflow has a share x for which is(x) is true.
func (w *workflow) has(is func(*share) bool) bool {
	for _, x := range w.all() {
		if is(x) {
			return true
		}
	}
	return false
}

// isOpened reports whether attempts were opened in some datacenter.
func (w *workflow) isOpened() bool { return w.has((*share).isOpened) }

// isRunning reports whether the load of some workflow may be running.
func (j *Job) isRunning() bool {
	for _, w := range j.all() {
		if w.phase != phaseDecided && w.isOpened() {
			return true
		}
	}
	return false
}

// countsDown reports whether the countdown to the job's deadline may run. It may while load runs, and also while
// workflows wait behind a workflow that was given up: that workflow holds its cores while its engine hangs, and the
// waiting workflows must not wait for cores beyond the deadline.
func (j *Job) countsDown() bool {
	hasGivenUp, hasUndecided := false, false
	for _, w := range j.all() {
		hasGivenUp = hasGivenUp || w.timedOut && w.isOpened()
		hasUndecided = hasUndecided || w.phase != phaseDecided
	}
	return hasGivenUp && hasUndecided || j.isRunning()
}

// queueReady queues the workflows whose dependencies have completed. It skips each workflow with a dependency that
// ended without completing.
func (j *Job) queueReady() (changed bool) {
	var ready []int
	for i, w := range j.all() {
		if w.phase != phaseBlocked {
			continue
		}
		complete, broken := j.dependencies(w)
		if broken != nil {
			j.skip(w, protocol.EndSkipped, fmt.Sprintf("workflow %s %v", broken.spec.Name, broken.state))
		} else if !complete {
			continue
		} else if missing := j.fillTarget(w); missing != "" {
			j.skip(w, protocol.EndFailed, missing)
		} else {
			w.phase, ready = phaseStarted, append(ready, i)
		}
		changed = true
	}
	j.queue(ready)
	return changed
}

// dependencies reports whether all workflows that w waits for have completed. broken is a dependency that ended without
// completing.
func (j *Job) dependencies(w *workflow) (complete bool, broken *workflow) {
	complete = true
	for _, name := range w.spec.After {
		on, _ := j.shareOf(name, w.shares[0].datacenter)
		if on.phase != phaseDecided {
			complete = false
		} else if on.end != protocol.EndCompleted {
			return false, on
		}
	}
	return complete, nil
}

// skip gives a workflow that never started its final outcome.
func (j *Job) skip(w *workflow, end protocol.EndState, why string) {
	j.noteDegraded(fmt.Sprintf("workflow %s did not start: %s", w.spec.Name, why))
	j.conclude(w, end, why)
}
