package invariant

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim/check"
)

// mergeCounter is an invariant that counts the calls of Observe. It ignores all facts but fact.Merged, and is broken by
// the merge of the job brokenBy.
type mergeCounter struct {
	brokenBy string
	calls    int
}

func (c *mergeCounter) Name() string { return "no merge of " + c.brokenBy }
func (c *mergeCounter) End() error   { return nil }

func (c *mergeCounter) Observe(o check.Observation) error {
	c.calls++
	f, is := o.Event.(fact.Merged)
	switch {
	case !is:
		return errIgnored
	case f.Job == c.brokenBy:
		return errors.New("merged")
	}
	return nil
}

func TestAnInvariantGetsAllFactsExceptIgnoredTypes(t *testing.T) {
	d, first, second := newDispatcher(NewAudit(nil)), &mergeCounter{brokenBy: "j3"}, &mergeCounter{brokenBy: "j2"}
	d.add(first, allFacts)
	d.add(second, storedFacts)
	judge := check.NewJudge(d)
	for range 3 {
		for _, event := range []core.Event{fact.Forgotten{Job: "j1"}, fact.Merged{Job: "j1"}} {
			require.Nil(t, judge.Observe(check.Observation{Event: event}))
		}
	}
	require.Equal(t, []int{4, 4}, []int{first.calls, second.calls}, "three merges, and the first ignored fact")
	broken := judge.Observe(check.Observation{Event: fact.Merged{Job: "j2"}})
	require.NotNil(t, broken)
	require.Equal(t, second.Name(), broken.Invariant)
}

func TestAnIgnoredFactIsNoViolationOutsideADispatcher(t *testing.T) {
	judge := check.NewJudge(NewAudit(nil).All()...)
	require.Nil(t, judge.Observe(check.Observation{Event: fact.PushFailed{Job: "j1"}}))
}
