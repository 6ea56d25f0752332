package ops

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// The count of goroutines after a sequential run is inexact, because a goroutine that is just ending may or may not be
// counted. The test sets that count (s.left) too low; the comparison by go statement must still find no leak.
func TestAGoroutineThatSequentialRunsAlsoLeaveIsNoLeak(t *testing.T) {
	c := newChecker(t, func() *starter { return &starter{} }, []any{(*starter).Start, Last((*starter).Close)})
	require.NoError(t, c.validate("", 0))
	p, err := program.Parse("Start;Close")
	require.NoError(t, err)
	s, ok := c.specificationOf(p)
	require.True(t, ok)
	s.left = 0
	o := c.runConcurrently(p)
	require.Empty(t, s.judge(o), "each sequential order also leaves a goroutine behind")
	left := c.takeCensus().startedBy(o.run)
	require.Len(t, left, 1)
	require.Regexp(t, `^the goroutine that ops.\(\*starter\).Start has started at left_test.go:\d+ `, left[0].Name())
}

// starter leaves a goroutine behind, whatever is called.
type starter struct{}

func (*starter) Start() { go func() { select {} }() }
func (*starter) Close() {}

// Under the seeded scheduler of `windtunnel test`, the goroutines of all runs share one synctest bubble, so a run's
// goroutines are found by their IDs and parents. Here 10 goroutines have started before the run and 5 during it; with
// the offset of 2, these have the IDs 13 to 17.
func TestASeededRunHasOnlyItsOwnGoroutines(t *testing.T) {
	test, earlier := program.Goroutine{ID: 5}, program.Goroutine{ID: 9, Parent: 5}
	own := []program.Goroutine{{ID: 13, Parent: 5}, {ID: 15, Parent: 14}, {ID: 16}}
	others := []program.Goroutine{test, earlier, {ID: 17, Parent: earlier.ID}, {ID: 18, Parent: test.ID}}
	alive := census{all: append(others, own...), offset: 2, isSeeded: true}
	require.Equal(t, own, alive.startedBy(&run{startedBefore: 10, startedDuring: 5}))
}

func TestLeftoverGoroutinesAreMatchedByTheirGoStatement(t *testing.T) {
	worker, janitor := program.Goroutine{Origin: "a.go:1"}, program.Goroutine{Origin: "a.go:2"}
	left := []program.Goroutine{worker, worker, janitor}
	require.Equal(t, left[:1], surplus(left, []program.Goroutine{janitor, janitor, worker}))
	require.Empty(t, surplus(left, left))
}

type (
	lender struct{}
	loan   struct{}
)

func (*lender) Lend(context.Context) (*loan, error) { return &loan{}, nil }
func (*loan) Return()                               {}

// A program (the calls of concurrent goroutines, separated by ";") overdraws if it acquires at least two more handles,
// such as loans, than it passes to later calls.
func TestOverdrawsDetectsTwoHandlesThatAreNeverReturned(t *testing.T) {
	c := newChecker(t, func() *lender { return &lender{} }, []any{(*lender).Lend, (*loan).Return})
	require.NoError(t, c.validate("", 0))
	for text, want := range map[string]bool{"Lend;Lend": true, "Lend,Return;Lend": false} {
		p, err := program.Parse(text)
		require.NoError(t, err)
		require.Equal(t, want, c.overdraws(p), text)
	}
}
