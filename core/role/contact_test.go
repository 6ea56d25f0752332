package role_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

func TestAnUnreachablePeerIsLoggedAtOnceThenRarelyAndOnRecovery(t *testing.T) {
	refused := &core.SendError{
		To: "g:1", Definite: true, Cause: &core.UnreachableError{Address: "g:1", Reason: "connection refused"},
	}
	unreachable := `level=WARN msg="no gate at g:1: connection refused; trying again"`
	noResponse := `level=WARN msg="no response from the gate at g:1; trying again"`
	connected := `level=INFO msg="connected to the gate at g:1"`
	for _, c := range []struct {
		name  string
		calls []error // one per second; nil is a successful call
		want  []string
	}{
		{"answered", []error{nil, nil}, []string{connected}},
		{"refused, then answered", []error{refused, refused, refused, nil, nil}, []string{
			unreachable, `level=INFO msg="connected to the gate at g:1, after 3s without"`,
		}},
		{"two answers lost", []error{nil, context.DeadlineExceeded, context.DeadlineExceeded, nil},
			[]string{connected}},
		{"answers stop", append([]error{nil}, many(context.DeadlineExceeded, 9)...),
			[]string{connected, noResponse}},
		{"refused for five minutes", many(refused, 300), []string{unreachable, unreachable, unreachable}},
		{"a second outage", []error{refused, nil, refused, nil}, []string{
			unreachable, `level=INFO msg="connected to the gate at g:1, after 1s without"`,
			unreachable, `level=INFO msg="connected to the gate at g:1, after 1s without"`,
		}},
		{"the gate is busy for a moment", []error{nil, refusal(rpc.Busy, "1 waits"), nil}, []string{connected}},
		{"the gate stays busy", many(refusal(rpc.Busy, "9 wait"), 4), []string{
			`level=WARN msg="the gate at g:1 has no room: busy: 9 wait; trying again"`,
		}},
		{"out of reach, then the name is not allowed", []error{
			refused, refusal(rpc.Invalid, "datacenter: too long"), refusal(rpc.Invalid, "again"), refused,
		}, []string{
			unreachable, `level=WARN msg="the gate at g:1 refuses this node: invalid: datacenter: too long"`,
		}},
		{"the name is not allowed", []error{refusal(rpc.Invalid, "datacenter: too long")}, []string{
			`level=WARN msg="the gate at g:1 refuses this node: invalid: datacenter: too long"`,
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			simtest.CheckWith(t, simtest.Options{Seeds: 1}, func(r *check.Run) {
				w := r.World(sim.Config{})
				var log bytes.Buffer
				w.Workload(w.AddNode("n", func(core.Env) {}), "caller", func(env core.Env) {
					text := slog.NewTextHandler(&log, &slog.HandlerOptions{ReplaceAttr: withoutTime})
					env = logging{env, slog.New(text)}
					contact := role.NewContact("gate", "g:1")
					for _, err := range c.calls {
						if err == nil {
							contact.Answered(env)
						} else {
							contact.Failed(env, err)
						}
						_ = env.Sleep(env.Context(), time.Second)
					}
					answers := strings.HasPrefix(c.want[len(c.want)-1], "level=INFO")
					require.Equal(r, answers, contact.Problem() == nil, contact.Problem())
				})
				require.Nil(r, w.Run())
				require.Equal(r, strings.Join(c.want, "\n")+"\n", log.String())
			})
		})
	}
}

// refusal returns the error of a call that the gate has rejected.
func refusal(code rpc.Code, text string) error {
	return &rpc.CallError{To: "g:1", Method: "m", Definite: true, Cause: rpc.Errorf(code, "%s", text)}
}

// logging is an Env whose log a test reads.
type logging struct {
	core.Env
	log *slog.Logger
}

func (l logging) Log() *slog.Logger { return l.log }

func withoutTime(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
}

// many returns n copies of err.
func many(err error, n int) (all []error) {
	for range n {
		all = append(all, err)
	}
	return all
}

func TestAProblemNamesThePeerThatWasCalledLast(t *testing.T) {
	simtest.CheckWith(t, simtest.Options{Seeds: 1}, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.Workload(w.AddNode("n", func(core.Env) {}), "caller", func(env core.Env) {
			contact := role.NewContact("gate", "g:1")
			contact.Call("g:2")
			contact.Failed(env, refusal(rpc.Invalid, "no name"))
			require.EqualError(r, contact.Problem(), "the gate at g:2 refuses this node: invalid: no name")
		})
		require.Nil(r, w.Run())
	})
}
