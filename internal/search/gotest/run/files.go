package run

import (
	"context"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/gotest/sourcetree"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Tree returns the user's source tree, which limits where the test may write. It is nil for a test with Traits.Confine,
// which can write only below its TMPDIR.
func (t Test) Tree() *sourcetree.Tree {
	if t.Traits.Confine != nil {
		return nil
	}
	return t.SourceTree
}

// startInView runs a test's process in a sourcetree.View, which gives it private copies of the user's folders if its
// writes need them. If a write is still refused, the result ends at that write, and refusal is set.
func (t Test) startInView(ctx context.Context, p overlay.Run, o Options) (r Result, refusal, err error) {
	// Once allows only one process, so the run is not repeated with other folders.
	request := sourcetree.Request{Package: t.Package, Test: t.Name, Once: o.prepare != nil || o.debugger != nil}
	treeErr := t.Tree().Run(ctx, request, func(ctx context.Context, view sourcetree.View) sourcetree.Ending {
		inView, test := p, t
		inView.View, inView.Writes, inView.Timeout = view.View, view.Writes, view.Limit(p.Timeout)
		inView.Env = slices.Concat(p.Env, view.Env)
		if view.IsInPlace() { // The test may change the user's own files.
			test.Horizon = 0 // no limit of virtual time: the test must reach its cleanup
		}
		r, err = t.harness().Start(ctx, test, inView, o)
		if view.IsPrivate() {
			r.useUserPaths(view)
		}
		if err == nil && !r.Passed {
			r.refusedLink = view.Writes.Record().Declined // the protected file to which a hard link has failed
		}
		return sourcetree.Ending{
			HasCleanedUp: r.hasCleanedUp() || err != nil && !r.Ran && r.Nodes == 0,
			FailsAgain:   err == nil && !r.TimedOut && !r.Passed && !t.Inexact && r.Nodes == 0,
			// A run server stops a run that has started a process, but that run may have failed before.
			HasFailed: err == nil && !r.Passed || r.Records.Has(records.Failed), Writer: t.writerIn(r.Records),
		}
	})
	switch {
	case sourcetree.Refused(treeErr):
		// A failure before the write would have ended the run, so these records came after it. They are dropped unless
		// OutlastsRefusal asks to keep them.
		if r.Nodes > 0 && !p.OutlastsRefusal {
			r.Records.Node, r.Assertions = nil, nil
		}
		return r, treeErr, err
	case treeErr != nil:
		return Result{}, nil, treeErr
	}
	return r, nil, err
}

// hasCleanedUp reports whether the test and its TestMain have come to their end.
func (r Result) hasCleanedUp() bool {
	isCutShort := r.TimedOut || r.Exhausted || r.Spinning || r.Records.Deadlocked || r.Records.Dump != ""
	return !isCutShort && r.Records.Has(records.Ended, records.EndedFailed) || r.Passed && !r.Ran
}

// IsHalted reports whether no further run starts, because a run in the user's own folders has ended without its
// cleanup. A failure can then be neither repeated nor shrunk.
func (t Test) IsHalted() bool { return t.Tree() != nil && t.Tree().Err() != nil }

// useUserPaths replaces the paths of private copies by the user's paths, in all that a report or a failure file may
// show.
func (r *Result) useUserPaths(view sourcetree.View) {
	r.Output = []byte(view.UserPaths(string(r.Output)))
	r.Records.Dump, r.Records.Entries = view.UserPaths(r.Records.Dump), slices.Clone(r.Records.Entries)
	for i := range r.Records.Entries {
		entry := &r.Records.Entries[i]
		entry.Name, entry.Text = view.UserPaths(entry.Name), view.UserPaths(entry.Text)
	}
	for i := range r.Notes {
		r.Notes[i] = view.UserPaths(r.Notes[i])
	}
	for i := range r.Assertions {
		a := &r.Assertions[i]
		a.File, a.Details = view.UserPaths(a.File), view.UserPaths(a.Details)
	}
}
