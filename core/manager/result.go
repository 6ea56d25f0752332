package manager

import (
	"context"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// statement is this datacenter's result for a share, and whether the gate has it. The manager's task owns it.
type statement struct {
	current protocol.Result
	exists  bool   // current is set
	taken   uint64 // the highest version of the result (Result.Count) that the gate has acknowledged
	sending bool   // a task is sending current to the gate
	sends   uint64 // how often a result has been sent, retries included
}

// updateResult sets the result of a share, once all its attempts have ended. A result that changes gets the next
// version number (Result.Count).
func (m *Manager) updateResult(s *share) {
	if !s.opened || !s.allEnded() { // opened: the gate has allowed the load to start
		return
	}
	next := s.describe(m.config.Datacenter)
	next.Token, next.Incarnation, next.Count = s.job.token, m.incarnation, s.result.current.Count
	if s.result.exists && equal(next, s.result.current) {
		return
	}
	next.Count++
	s.result.current, s.result.exists = next, true
	m.rules.onNewResult(s)
	if !s.result.sending {
		s.result.sending = true
		m.env.Go("result/"+s.job.id+"/"+s.workflow.Name, func() { m.sendResult(s) })
	}
}

// equal reports whether two results are the same, apart from the number of the try that sent them.
func equal(a, b protocol.Result) bool {
	a.Send, b.Send = 0, 0
	return string(wire.Marshal(&a)) == string(wire.Marshal(&b))
}

// describe combines the end states of the current attempts into the share's state: lost if all attempts are lost,
// failed if one has failed, stopped if one has stopped early, else completed. The result does not show that a successor
// ran the rest of a lost attempt's plan; the gate's accounting shows that.
func (s *share) describe(datacenter string) protocol.Result {
	r := protocol.Result{
		Job: s.job.id, Workflow: s.workflow.Name, Datacenter: datacenter, State: protocol.EndCompleted,
	}
	lost := 0
	for _, a := range s.attempts {
		if leftRemainder(a.end) {
			lost++
		}
		if state, why := a.effectOnShare(); state == protocol.EndFailed && r.State != state ||
			state != protocol.EndCompleted && r.State == protocol.EndCompleted {
			r.State, r.Error = state, why
		}
		r.Attempts = append(r.Attempts, protocol.AttemptEnd{
			Shard: a.stream.Shard, Attempt: a.stream.Attempt, Worker: a.shard.Worker, State: a.end,
			Error: a.reason,
		})
		r.Provided = merge(r.Provided, a.extractedValues)
	}
	if lost == len(s.attempts) {
		r.State = protocol.EndLost
	}
	r.Cancelled = s.job.cancelled && slices.ContainsFunc(s.attempts, func(a *attempt) bool {
		return a.end == protocol.EndStopped
	})
	return r
}

// leftRemainder reports whether an attempt that ended in this state has left a part of its plan that nobody ran.
func leftRemainder(end protocol.EndState) bool {
	return end == protocol.EndLost || end == protocol.EndCutOff || end == protocol.EndLeft
}

// effectOnShare returns what an attempt's end contributes to its share's state, and the reason.
func (a *attempt) effectOnShare() (state protocol.EndState, why string) {
	if !leftRemainder(a.end) {
		return a.end, a.reason
	}
	why = "worker " + a.shard.Worker + " " + strings.ToLower(a.end.String())
	if a.reason != "" {
		why += ": " + a.reason
	}
	return protocol.EndStopped, why
}

// merge adds the values whose names are new, up to load.MaxProvides.
func merge(values, more []load.Value) []load.Value {
	for _, v := range more {
		known := slices.ContainsFunc(values, func(x load.Value) bool { return x.Name == v.Name })
		if !known && len(values) < load.MaxProvides {
			values = append(slices.Clip(values), v)
		}
	}
	return values
}

// sendResult sends a share's result until the gate has the newest version. Each try has its own number, which
// distinguishes a retry from a duplicate made by the network.
func (m *Manager) sendResult(s *share) {
	var result protocol.Result
	next := func() (more bool) {
		done := core.NewLatch(m.env)
		m.commands.MustDo(func() {
			more = s.result.taken < s.result.current.Count && !s.job.forgotten()
			s.result.sending = more
			s.result.sends++
			result = s.result.current
			result.Send = s.result.sends
			done.Open()
		})
		return done.Wait(m.ctx, core.Forever) == nil && more
	}
	for next() {
		_ = m.callUntilAnswered(s.job, protocol.MethodResult, func(ctx context.Context) error {
			_, err := rpc.Call[protocol.Taken](ctx, m.node, m.gates.Current(), core.High,
				protocol.MethodResult, &result)
			if err != nil {
				result.Send++ // the next try gets a new number
			}
			return err
		})
		sent := result
		m.commands.MustDo(func() {
			s.result.taken = max(s.result.taken, sent.Count)
			s.result.sends = max(s.result.sends, sent.Send)
		})
	}
}
