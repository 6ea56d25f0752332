package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// gateAnswer is a response that a fake gate gives to every call.
type gateAnswer struct {
	name  string
	reply func(r rpc.Responder) // nil: no gate listens
}

// gateAnswers returns every possible refusal, and the cases without a response.
func gateAnswers() []gateAnswer {
	all := []gateAnswer{{"no gate", nil}, {"no answer", func(rpc.Responder) {}}}
	for code := rpc.Code(1); !strings.HasPrefix(code.Error(), "code "); code++ {
		all = append(all, gateAnswer{code.Error(), func(r rpc.Responder) { r.Fail(rpc.Errorf(code, "as told")) }})
	}
	return append(all, gateAnswer{"another program's code", func(r rpc.Responder) {
		r.Fail(rpc.Errorf(rpc.FirstOwn, "as told")) // the first code that is reserved for applications
	}})
}

// clientCalls are the calls of a client, each with its method.
var clientCalls = []struct {
	method string
	make   func(ctx context.Context, c *Client) error
}{
	{protocol.MethodSubmit, func(ctx context.Context, c *Client) error {
		_, err := c.Submit(ctx, "key", protocol.JobSpec{Name: "job"})
		return err
	}},
	{protocol.MethodCancel, func(ctx context.Context, c *Client) error {
		_, err := c.Cancel(ctx, "j", "")
		return err
	}},
	{protocol.MethodStatus, func(ctx context.Context, c *Client) error {
		_, err := c.Status(ctx, "j")
		return err
	}},
	{protocol.MethodList, func(ctx context.Context, c *Client) error {
		_, err := c.List(ctx, 0)
		return err
	}},
	{protocol.MethodKept, func(ctx context.Context, c *Client) error {
		_, err := c.Kept(ctx, "", 0)
		return err
	}},
	{protocol.MethodKeptFile, func(ctx context.Context, c *Client) error {
		_, err := c.KeptFile(ctx, "j")
		return err
	}},
	{protocol.MethodSubscribe, func(ctx context.Context, c *Client) error {
		_, err := c.Attach("j", 0).Wait(ctx)
		return err
	}},
}

// clientBehavior is what a client does with each response to each call. There are two gates, which respond alike. The
// table says whether the client calls the first gate again, and what the user learns in the end, or after ten minutes.
const clientBehavior = `
job.submit
and job.cancel
  no gate                 -       cannot reach it
  no answer               again,  no answer
  invalid                 once,   invalid
  not found               once,   not found
  conflict                once,   conflict
  busy                    again,  busy
  not owner               once,   not owner
  unknown method          once,   unknown method
  internal error          again,  internal error
  deadline exceeded       again,  deadline exceeded
  cancelled               again,  cancelled
  not permitted           once,   not permitted
  stands by               again,  stands by
  another program's code  again,  code 64

job.status
and job.list
and result.list
and result.file
  no gate                 -       cannot reach it
  no answer               once,   no answer
  invalid                 once,   invalid
  not found               once,   not found
  conflict                once,   conflict
  busy                    once,   busy
  not owner               once,   not owner
  unknown method          once,   unknown method
  internal error          once,   internal error
  deadline exceeded       once,   deadline exceeded
  cancelled               once,   cancelled
  not permitted           once,   not permitted
  stands by               once,   stands by
  another program's code  once,   code 64

job.subscribe
  no gate                 -       gate gone
  no answer               again,  gate gone
  invalid                 once,   invalid
  not found               once,   not finished
  conflict                once,   conflict
  busy                    again,  still waits
  not owner               once,   not owner
  unknown method          once,   unknown method
  internal error          again,  still waits
  deadline exceeded       again,  still waits
  cancelled               again,  still waits
  not permitted           once,   not permitted
  stands by               again,  gate gone
  another program's code  again,  still waits
`

// The test tries every response to every call. A new error code or call makes it fail until somebody adds the expected
// behavior to the table.
func TestWhatAClientDoesWithEachAnswer(t *testing.T) {
	need.Long(t)
	table, last := "", ""
	for _, call := range clientCalls {
		lines := ""
		for _, answer := range gateAnswers() {
			lines += fmt.Sprintf("  %-23s %s\n", answer.name, behavior(t, answer, call.method, call.make))
		}
		if lines == last {
			table = strings.TrimSuffix(table, lines) + "and " + call.method + "\n" + lines
			continue
		}
		table, last = table+"\n"+call.method+"\n"+lines, lines
	}
	require.Equal(t, clientBehavior, table)
}

// behavior makes a call to two gates that respond alike.
func behavior(t *testing.T, answer gateAnswer, method string, call func(context.Context, *Client) error) string {
	t.Helper()
	tries, end := 0, ""
	simtest.CheckWith(t, simtest.Options{Seeds: 1}, func(r *check.Run) {
		tries = 0 // count only this run, because the check repeats runs
		w := r.World(sim.Config{})
		for _, name := range []string{"g1", "g2"} {
			w.AddNode(name, func(env core.Env) {
				if answer.reply == nil {
					return
				}
				endpoint, err := env.Listen("tcp", name+":1")
				require.NoError(r, err)
				node, err := rpc.New(env, endpoint, rpc.Config{})
				require.NoError(r, err)
				node.HandleInline(method, func(_ core.Address, _ []byte, to rpc.Responder) {
					if name == "g1" {
						tries++
					}
					answer.reply(to)
				})
				_ = node.Serve(env.Context())
			})
		}
		w.Workload(w.AddNode("c", func(core.Env) {}), "script", func(env core.Env) {
			config := DefaultConfig()
			config.Listen, config.Gate = "c:1", "g1:1,g2:1"
			c, err := New(env, config)
			require.NoError(r, err)
			env.Go("client", func() { _ = c.Run() })
			ctx, cancel := env.WithTimeout(env.Context(), 10*time.Minute)
			defer cancel()
			end = describe(call(ctx, c))
			if ctx.Err() != nil {
				end = "still waits"
			}
		})
		require.Nil(r, w.Run())
	})
	return fmt.Sprintf("%-7s %s", [...]string{"-", "once,", "again,"}[min(tries, 2)], end)
}

// describe returns the name that clientBehavior uses for an error, from what a caller can find with errors.Is and
// errors.As.
func describe(err error) string {
	var (
		refusal     *rpc.RemoteError
		unreachable *core.UnreachableError
	)
	switch {
	case errors.Is(err, ErrNotFinished):
		return "not finished"
	case errors.Is(err, ErrGateGone):
		return "gate gone"
	case errors.As(err, &refusal):
		return refusal.Code.Error()
	case errors.As(err, &unreachable):
		return "cannot reach it"
	case errors.Is(err, core.ErrElapsed), errors.Is(err, context.DeadlineExceeded):
		return "no answer"
	}
	return fmt.Sprint(err)
}
