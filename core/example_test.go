package core_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/transport"
)

// One task owns a sum. Other tasks put numbers into its mailbox; the owner waits for numbers, for a deadline, and for
// its node to stop. It checks the mailbox first, so numbers that were put before the stop are still added.
func Example() {
	node, err := transport.New(transport.Config{Name: "counter"})
	if err != nil {
		fmt.Println(err)
		return
	}
	env := node.Env()
	signal := env.NewSignal()
	requests := core.NewMailbox[int](signal, 8)
	drained := core.NewLatch(env)
	env.Go("owner", func() {
		defer drained.Open()
		sum, deadline := 0, env.Now().Add(time.Minute)
		for {
			if n, ok := requests.TryTake(); ok {
				sum += n
				continue
			}
			err := signal.Wait(env.Context(), deadline.Sub(env.Now()))
			if err != nil { // ErrElapsed, or the node is shut down
				fmt.Println("sum", sum, errors.Is(err, context.Canceled))
				return
			}
		}
	})
	for n := range 8 {
		if !requests.Put(n) { // Put does not wait when the mailbox is full
			fmt.Println("refused", n)
		}
	}
	fmt.Println("stopped:", node.Stop(context.Background()), drained.IsOpen())
	// Output:
	// sum 28 true
	// stopped: <nil> true
}
