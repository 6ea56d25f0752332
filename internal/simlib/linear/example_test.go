package linear_test

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/linear"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func Example() {
	outcome := check.Execute(check.Settings{Keep: trace.All}, func(r *check.Run) {
		h := r.NewHistory()
		h.Call(0, model.Write[int]{Value: 1}).Return(nil)
		h.Call(0, model.Write[int]{Value: 2}).Return(nil)
		h.Call(1, model.Read{}).Return(1)
		r.Linearizable("the register", model.Register(0), h, time.Minute)
	})
	// Judged has the histories that the run has checked. Broken is the contradiction in a part of a history, and With
	// lists the operations that it involves. Answered returns an operation's result as text.
	for _, part := range linear.Explain(outcome.Judged[0]).Parts {
		fmt.Println(part.Broken.Describe(outcome.Judged[0]))
		for _, i := range part.Broken.With {
			op := outcome.Judged[0].Operations[i]
			fmt.Printf("  client %d: %s: %s\n", op.Client, linear.InputText(op), linear.Answered(op))
		}
	}
	// Output:
	// read by client 1 returned 1; 2 would have been correct
	//   client 0: write 1: done
	//   client 0: write 2: done
	//   client 1: read: 1
}
