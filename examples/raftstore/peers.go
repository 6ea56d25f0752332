package raftstore

import (
	"context"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// stepMethod carries Raft's messages. They need no response, and Raft repeats those that are lost.
const stepMethod = "raft.step"

// sendTo sends the messages of an outbox to one peer. Each peer has its own task, so that the server never waits for a
// connection.
func (s *server) sendTo(ctx context.Context, peer core.Address, outbox *core.Mailbox[[]byte]) error {
	for {
		body, err := outbox.Take(ctx)
		if err != nil {
			return err
		}
		if err := s.rpc.Notify(ctx, peer, core.High, stepMethod, body); err != nil {
			s.env.Log().Debug("a message is lost", "to", peer, "error", err)
		}
	}
}

// receive passes a message of a peer to the server's task.
func (s *server) receive(from core.Address, body []byte, _ rpc.Responder) {
	m := new(pb.Message)
	if err := proto.Unmarshal(body, m); err != nil || m.GetTo() != s.config.ID {
		s.env.Log().Warn("a message is not for this server", "from", from, "to", m.GetTo(), "error", err)
		return
	}
	s.inbox.Put(m)
}

// send queues messages. It drops those for which an outbox has no room.
func (s *server) send(messages []*pb.Message) error {
	for _, m := range messages {
		body, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
		if err != nil {
			return err
		}
		switch kind := m.GetType(); {
		case kind == pb.MsgSnap:
			s.sentSnapshots = append(s.sentSnapshots, m.GetTo())
		case kind == pb.MsgVote || (kind == pb.MsgVoteResp || kind == pb.MsgAppResp) && !m.GetReject():
			s.env.Note(promised{m}) // a fact for the invariants: peers rely on this vote or acknowledgement
		}
		if outbox := s.outboxes[m.GetTo()]; outbox != nil {
			outbox.Put(body)
		}
	}
	return nil
}
