package worker

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim/check"
)

// describeAttempts describes the state that a request can change: the worker's attempts with their deadlines, its
// leases, and the attempts that have ended, which it refuses to start again.
func (w *Worker) describeAttempts() string {
	text := strings.Builder{}
	for _, a := range w.attempts {
		fmt.Fprintf(&text, "%v until %d; ", a.run.Stream, a.deadline.Load())
	}
	fmt.Fprintf(&text, "%d leases; ended here:", len(w.leases.held))
	for _, ended := range w.tombstones.list {
		fmt.Fprintf(&text, " %v", ended.stream)
	}
	return text.String()
}

// A refused request has no effect. Both its sender and the manager that replaced the sender rely on that.
func TestARefusedRequestChangesNothing(t *testing.T) {
	// another returns a valid request to run a shard that is not running yet, after change has modified it.
	another := func(s *stage, change func(run *protocol.Run)) *protocol.Run {
		run := s.request(time.Minute)
		run.Stream.Shard = 7
		change(run)
		return run
	}
	for _, refusal := range []struct {
		why    string // the name of the case; "stale" means that the request has an outdated fencing token
		method string
		code   rpc.Code
		of     func(s *stage) wire.Message // builds the request
	}{
		{"the worker lacks the engine", protocol.MethodRun, rpc.Invalid, func(s *stage) wire.Message {
			return another(s, func(run *protocol.Run) { run.Engine = "none" })
		}},
		{"a plan out of bounds", protocol.MethodRun, rpc.Invalid, func(s *stage) wire.Message {
			return another(s, func(run *protocol.Run) { run.Plan.Duration = 0 })
		}},
		{"windows out of bounds", protocol.MethodRun, rpc.Invalid, func(s *stage) wire.Message {
			return another(s, func(run *protocol.Run) { run.Windows.Size = 1 })
		}},
		{"sent by a manager of an unsupported release", protocol.MethodRun, rpc.Invalid, func(s *stage) wire.Message {
			return another(s, func(run *protocol.Run) { run.Owner = nil })
		}},
		{"for another process of the worker", protocol.MethodRun, rpc.NotFound, func(s *stage) wire.Message {
			return another(s, func(run *protocol.Run) { run.Incarnation++ })
		}},
		{"delayed too long in transit", protocol.MethodRun, rpc.Busy, func(s *stage) wire.Message {
			// The newest heartbeat that the manager has seen (Stamp) is more than the limit Silence ago.
			return another(s, func(run *protocol.Run) { run.Stamp, run.Silence = 1, time.Second })
		}},
		{"a reading of the job's clock for an old, unanswered heartbeat", protocol.MethodRun, rpc.Busy,
			func(s *stage) wire.Message {
				s.sleep(jobclock.MaxReadingError)
				return another(s, func(run *protocol.Run) { run.Clock = jobclock.Reading{Stamp: 1, Latest: 1} })
			}},
		{"run, stale", protocol.MethodRun, rpc.NotOwner, func(s *stage) wire.Message {
			run := s.request(time.Minute)
			run.Token, run.Deadline = 4, 2*time.Hour
			return run
		}},
		{"extension, stale", protocol.MethodAttemptExtend, rpc.NotOwner, func(*stage) wire.Message {
			return &protocol.Extend{Job: testStream.Job, Token: 4, Left: 2 * time.Hour}
		}},
		{"stop, stale", protocol.MethodStop, rpc.NotOwner, func(*stage) wire.Message {
			return &protocol.Stop{Job: testStream.Job, Token: 4, Reason: protocol.EndStopped}
		}},
	} {
		t.Run(refusal.why, func(t *testing.T) {
			playSeeds(t, func(r *check.Run, s *stage) {
				s.start(time.Minute)
				s.sleep(2 * time.Second)
				before := s.at.describeAttempts()
				for range 3 {
					require.ErrorIs(r, s.call(refusal.method, refusal.of(s)), refusal.code)
				}
				require.Equal(r, before, s.at.describeAttempts())
				require.NoError(r, s.call(protocol.MethodRun, another(s, func(*protocol.Run) {})))
			})
		})
	}
}
