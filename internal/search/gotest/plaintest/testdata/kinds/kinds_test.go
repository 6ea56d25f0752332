package kinds_test

import (
	"testing"

	"github.com/windtunnel/windtunnel/internal/search/gotest/plaintest/testdata/kinds"
	"github.com/windtunnel/windtunnel/sim/ops"
)

func TestCloser(t *testing.T) {
	ops.Check(t, func() *kinds.Closer {
		t.Log("a new one")
		return kinds.NewCloser()
	}, (*kinds.Closer).Close)
}

func TestQueue(t *testing.T) {
	const size = 100
	ops.Check(t, func() *kinds.Queue { return kinds.NewQueue(size) },
		ops.Arg(func(choice int) int { return 10 * choice }), (*kinds.Queue).Put, ops.Last((*kinds.Queue).Close))
}

func TestAccounts(t *testing.T) {
	t.Run("transfer", func(t *testing.T) {
		ops.Check(t, func() *kinds.Accounts { return &kinds.Accounts{} },
			(*kinds.Accounts).AtoB, (*kinds.Accounts).BtoA)
	})
}

func TestWorker(t *testing.T) {
	ops.Check(t, func() *kinds.Worker { return new(kinds.Worker) },
		(*kinds.Worker).Start, ops.Last((*kinds.Worker).Stop))
}

func TestPool(t *testing.T) {
	ops.Check(t, func() *kinds.Pool { return new(kinds.Pool) }, (*kinds.Pool).Acquire, (*kinds.Resource).Release)
}

func TestCounter(t *testing.T) {
	unused := 1
	ops.Check(t, func() *kinds.Counter { return new(kinds.Counter) }, (*kinds.Counter).Add, (*kinds.Counter).Sum,
		(*kinds.Counter).Receipt,
		ops.Named("Twice", func(c *kinds.Counter) { c.Add(unused); c.Add(unused) }))
}

func TestFlag(t *testing.T) {
	ops.Check(t, func() *kinds.Flag { return new(kinds.Flag) }, (*kinds.Flag).Set, (*kinds.Flag).Get)
}
