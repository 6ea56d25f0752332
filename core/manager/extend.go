package manager

import (
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// extend handles the gate's request to move a job's deadline to a later time, and sends the new deadline to the workers
// that run the job.
func (m *Manager) extend(_ core.Address, in *protocol.Extend, r rpc.Responder) {
	m.commands.Answer(r, func() { // The function runs on the manager's own task.
		j, err := m.jobFor(in.Job, in.Token)
		if err != nil {
			r.Fail(err)
			return
		}
		m.extendJob(j, in.Left)
		r.Reply(&protocol.Taken{}) // an acknowledgement without content
	})
}

// extendJob moves the deadline of a job, if it is later, and sends it to the job's workers. Call it for every message
// that carries a deadline: only the first message with a new deadline causes it to be sent.
func (m *Manager) extendJob(j *job, left time.Duration) {
	if j.extend(m.env.Now().Add(left)) && !j.ended() {
		for _, x := range m.running(j) {
			m.sendExtension(j, x)
		}
	}
}

// running returns the workers that run attempts of a job.
func (m *Manager) running(j *job) (workers []*member) {
	for a := range j.allAttempts() {
		if x := m.workerOf(a); a.state.runs() && x != nil && !slices.Contains(workers, x) {
			workers = append(workers, x)
		}
	}
	return workers
}

// sendExtension sends a worker a job's deadline until it responds.
func (m *Manager) sendExtension(j *job, x *member) {
	to := x.address
	wanted := func() bool { return !j.ended() && !x.removed.Load() }
	m.env.Go("extend/"+j.id+"/"+x.name, func() {
		_ = m.callWhile(wanted, protocol.MethodAttemptExtend, func(ctx context.Context) error {
			_, err := rpc.Call[protocol.Taken](ctx, m.node, to, core.High, protocol.MethodAttemptExtend,
				&protocol.Extend{Job: j.id, Token: j.token, Left: j.endsAt().Sub(m.env.Now())})
			return err
		})
	})
}
