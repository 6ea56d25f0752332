package manager

import (
	"context"
	"errors"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// response is the final outcome of a call, after all retries, and its time.
type response[Reply any] struct {
	reply Reply
	err   error
	at    core.Instant
}

// askGate starts a task that calls the leading gate until the gate responds, or the job is forgotten. The manager's
// task then calls done, unless done is nil.
func askGate[Reply any, P interface {
	*Reply
	wire.Message
}](m *Manager, j *job, task, method string, request wire.Message, done func(response[Reply])) {
	m.env.Go(task, func() {
		var r response[Reply]
		r.err = m.callUntilAnswered(j, method, func(ctx context.Context) (err error) {
			r.reply, err = rpc.Call[Reply, P](ctx, m.node, m.gates.Current(), core.High, method, request)
			return err
		})
		r.at = m.env.Now()
		if done != nil {
			m.commands.MustDo(func() { done(r) })
		}
	})
}

// callUntilAnswered repeats a call until it gets a response (a result or a refusal), or the job is forgotten.
func (m *Manager) callUntilAnswered(j *job, method string, call func(context.Context) error) error {
	return m.callWhile(func() bool { return !j.forgotten() }, method, call)
}

// errUnwanted means that a call was not repeated, because nobody needs its response any more.
var errUnwanted = errors.New("the call is no longer needed")

// callWhile repeats a call until it gets a response (a result or a refusal), or wanted returns false.
func (m *Manager) callWhile(wanted func() bool, method string, call func(context.Context) error) error {
	err := m.repeatWhile(wanted, call)
	if rpc.IsPermanent(err) {
		m.env.Log().Info("refused", "method", method, "error", err)
	}
	return err
}

// repeatWhile retries call while wanted returns true. It also checks wanted after each backoff, which may be long.
func (m *Manager) repeatWhile(wanted func() bool, call func(context.Context) error) error {
	return m.retries.Call(m.ctx, m.env, func(ctx context.Context) error {
		if !wanted() {
			return errUnwanted
		}
		err := call(ctx)
		if err != nil && !rpc.IsPermanent(err) {
			m.counters.callsFailed.Add(1)
		}
		return err
	}, func(int) bool { return wanted() })
}
