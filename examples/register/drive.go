package register

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// tickEvery is the time between two ticks, and maxQueued is the capacity of a mailbox. When a mailbox is full, messages
// are dropped, as the network may drop them, and operations are refused.
const (
	tickEvery = 50 * time.Millisecond
	maxQueued = 256
)

// Disk stores a replica's state.
type Disk interface {
	// Load returns the state that was saved last, or a zero State.
	Load() (State, error)
	// Save returns once the state is durable. After a crash during Save, Load returns either this state or the
	// one before.
	Save(ctx context.Context, state State) error
}

// Member is a replica and its address. Its name is the name of its node.
type Member struct {
	Name    string
	Address core.Address
}

// Server runs a Replica: a single task passes all input to the replica and carries out what Ready returns.
type Server struct {
	env      core.Env
	replica  *Replica
	disk     Disk
	endpoint core.Endpoint
	wake     core.Signal
	inbox    *core.Mailbox[input]
	couriers map[string]*core.Mailbox[Message] // the outgoing queue for each member; a task (courier) sends from it
	requests map[uint64]*request               // by the operation's number
}

// input is a message from another replica, or a client's request.
type input struct {
	from    core.Address
	message Message
	request *request
}

// request is an operation with its result.
type request struct {
	reads  bool
	value  string
	answer Answer // valid once done is open
	done   *core.Latch
}

// NewServer starts the replica called name, which communicates with the others through the endpoint.
func NewServer(
	env core.Env, name string, members []Member, endpoint core.Endpoint, disk Disk,
) (*Server, error) {
	state, err := disk.Load()
	if err != nil {
		return nil, fmt.Errorf("%s: load: %w", name, err)
	}
	wake := env.NewSignal()
	s := &Server{
		env: env, disk: disk, endpoint: endpoint, wake: wake, inbox: core.NewMailbox[input](wake, maxQueued),
		couriers: map[string]*core.Mailbox[Message]{}, requests: map[uint64]*request{},
	}
	var names []string
	for _, member := range members {
		names = append(names, member.Name)
		s.startCourier(member)
	}
	s.replica = NewReplica(name, names, state)
	env.Go("receive", s.receive)
	return s, nil
}

// Run drives the replica until ctx ends or the disk fails, and returns why.
func (s *Server) Run(ctx context.Context) error {
	for due := s.env.Now().Add(tickEvery); ; {
		if err := s.perform(ctx, s.replica.Ready()); err != nil {
			return err
		}
		s.replica.Advance()
		err := s.wake.Wait(ctx, due.Sub(s.env.Now()))
		if err != nil && !errors.Is(err, core.ErrElapsed) {
			return err
		}
		if now := s.env.Now(); now >= due {
			s.replica.Tick()
			due = now.Add(tickEvery)
		}
		for in, ok := s.inbox.TryTake(); ok; in, ok = s.inbox.TryTake() {
			s.take(in) // take all input that is there, so that one Save covers it
		}
	}
}

// perform carries out ready in the required order: persist, send, answer.
func (s *Server) perform(ctx context.Context, ready Ready) error {
	if ready.Persist != nil {
		if err := s.disk.Save(ctx, *ready.Persist); err != nil {
			return fmt.Errorf("save: %w", err)
		}
	}
	s.send(ready.Messages)
	for _, answer := range ready.Answers {
		request := s.requests[answer.Operation]
		delete(s.requests, answer.Operation)
		request.answer = answer
		request.done.Open()
	}
	return nil
}

func (s *Server) take(in input) {
	switch {
	case in.request == nil:
		s.replica.Step(string(in.from), in.message)
	case in.request.reads:
		s.requests[s.replica.Read()] = in.request
	default:
		s.requests[s.replica.Write(in.request.value)] = in.request
	}
}
