package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Config configures one server.
type Config struct {
	Servers       []core.Address // of the whole cluster, in the same order for each server
	ID            uint64         // the position of this server in Servers, from 1
	Tick          time.Duration  // the time between heartbeats; an election follows 5 to 10 ticks without a leader
	SnapshotEvery uint64         // the number of entries between snapshots
	CheckQuorum   bool           // a leader steps down when it has not heard from a quorum
}

// Validate returns an error that names a field out of bounds.
func (c Config) Validate() error {
	switch {
	case c.ID < 1 || c.ID > uint64(len(c.Servers)):
		return fmt.Errorf("the ID is %d: want 1 to the number of servers, %d", c.ID, len(c.Servers))
	case c.Tick <= 0:
		return fmt.Errorf("the tick is %v: want more than 0", c.Tick)
	case c.SnapshotEvery == 0:
		return errors.New("the number of entries between snapshots is 0: want at least 1")
	}
	return nil
}

const (
	electionTicks = 5
	maxQueued     = 1024     // messages or calls in one mailbox
	maxWrite      = 64 << 10 // bytes of a key and its value
)

const doMethod rpc.Method[request, response] = "store.do"

// call is a request that waits for its response.
type call struct {
	request
	ctx       context.Context
	readIndex uint64 // for a read: the commit index that a quorum has confirmed
	response  response
	err       error
	done      *core.Latch
}

// server is the state of one process. The task of loop owns all of it, except for the mailboxes.
type server struct {
	env      core.Env
	config   Config
	rpc      *rpc.Node
	wake     core.Signal
	inbox    *core.Mailbox[*pb.Message]
	calls    *core.Mailbox[*call]
	outboxes map[uint64]*core.Mailbox[[]byte]

	raft          *raft.RawNode
	storage       *storage
	state         *state
	applied       uint64
	snapshotIndex uint64
	waiting       map[operationID]*call // calls that wait for their entry, or for their read index
	reads         []*call               // these wait until their read index is applied
	sentSnapshots []uint64              // the receivers of snapshots that are not reported to Raft yet
}

// Run serves until the context of env ends, and then returns nil. The disk must have been prepared by Create. After an
// error, such as a failed sync, the process should exit and be started again.
func Run(env core.Env, endpoint core.Endpoint, disk core.Disk, config Config) error {
	if err := config.Validate(); err != nil {
		return err
	}
	wake := env.NewSignal()
	s := &server{
		env: env, config: config, wake: wake, waiting: map[operationID]*call{},
		inbox: core.NewMailbox[*pb.Message](wake, maxQueued), calls: core.NewMailbox[*call](wake, maxQueued),
		outboxes: map[uint64]*core.Mailbox[[]byte]{},
	}
	err := s.recover(disk)
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	s.rpc, err = rpc.New(env, endpoint, rpc.Config{})
	if err != nil {
		return errors.Join(err, s.storage.close())
	}
	s.rpc.HandleInline(stepMethod, s.receive)
	doMethod.Handle(s.rpc, s.handle)
	tasks := core.NewGroup(env, env.Context())
	for i, peer := range config.Servers {
		if id := uint64(i + 1); id != config.ID {
			outbox := core.NewMailbox[[]byte](env.NewSignal(), maxQueued)
			s.outboxes[id] = outbox
			tasks.Go("send to "+string(peer), func(ctx context.Context) error { return s.sendTo(ctx, peer, outbox) })
		}
	}
	tasks.Go("rpc", s.rpc.Serve)
	tasks.Go("raft", s.loop)
	err = tasks.Wait()
	if env.Context().Err() != nil {
		err = nil
	}
	return errors.Join(err, s.storage.close())
}

func (s *server) recover(disk core.Disk) (err error) {
	s.storage, err = openStorage(disk, s.config)
	if err != nil {
		return err
	}
	s.env.Note(recovered{s.storage}) // Note records a fact (see facts.go) for the trace and the invariants.
	snapshot, err := s.storage.Snapshot()
	if err != nil {
		return err
	}
	if err := s.restore(snapshot); err != nil {
		return err
	}
	s.raft, err = raft.NewRawNode(&raft.Config{
		ID: s.config.ID, Storage: s.storage, Applied: s.applied, ElectionTick: electionTicks, HeartbeatTick: 1,
		CheckQuorum: s.config.CheckQuorum, PreVote: true,
		MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 64, MaxUncommittedEntriesSize: 64 << 20,
		Logger: &raft.DefaultLogger{Logger: slog.NewLogLogger(s.env.Log().Handler(), slog.LevelInfo)},
	})
	return err
}

// handle passes a request to the task of loop, and waits for the response.
func (s *server) handle(ctx context.Context, _ core.Address, r request) (response, error) {
	if size := len(r.Key) + len(r.Value); size > maxWrite {
		return response{}, rpc.Errorf(rpc.Invalid, "key and value have %d bytes: want at most %d", size, maxWrite)
	}
	c := &call{request: r, ctx: ctx, done: core.NewLatch(s.env)}
	if !s.calls.Put(c) {
		return response{}, rpc.Busy
	}
	if err := c.done.Wait(ctx, core.Forever); err != nil {
		return response{}, err
	}
	return c.response, c.err
}

// loop gives Raft its input, and does what Raft asks for.
func (s *server) loop(ctx context.Context) error {
	for nextTick := s.env.Now(); ctx.Err() == nil; {
		if now := s.env.Now(); now >= nextTick {
			nextTick = now.Add(s.config.Tick)
			s.raft.Tick()
			s.dropEndedCalls()
		}
		for m, ok := s.inbox.TryTake(); ok; m, ok = s.inbox.TryTake() {
			_ = s.raft.Step(m) // Step refuses messages of unknown peers, and proposals that it cannot forward.
		}
		s.beginCalls()
		for s.raft.HasReady() {
			if err := s.process(s.raft.Ready()); err != nil {
				return err
			}
		}
		_ = s.wake.Wait(ctx, nextTick.Sub(s.env.Now())) // The loop checks all reasons to wake.
	}
	return context.Cause(ctx)
}

func (s *server) dropEndedCalls() {
	maps.DeleteFunc(s.waiting, func(_ operationID, c *call) bool { return c.ctx.Err() != nil })
	s.reads = slices.DeleteFunc(s.reads, func(c *call) bool { return c.ctx.Err() != nil })
}

// beginCalls begins the queued calls. They wait while no leader is known, because Raft would drop them.
func (s *server) beginCalls() {
	if s.raft.BasicStatus().Lead == raft.None {
		return
	}
	for c, ok := s.calls.TryTake(); ok; c, ok = s.calls.TryTake() {
		if c.ctx.Err() == nil {
			s.begin(c)
		}
	}
}

// begin proposes a write, or asks for the read index of a read. A follower forwards both to the leader.
func (s *server) begin(c *call) {
	if c.Write {
		c.err = s.raft.Propose(wire.Marshal(wire.Plain(&c.request)))
	} else {
		s.raft.ReadIndex(wire.Marshal(wire.Plain(&c.ID)))
	}
	if c.err != nil {
		c.done.Open()
		return
	}
	s.waiting[c.ID] = c
}

// process stores, sends and applies, in this order: a message may promise only what a crash cannot take back.
func (s *server) process(ready raft.Ready) error {
	if err := s.store(ready); err != nil {
		return err
	}
	if err := s.send(ready.Messages); err != nil {
		return err
	}
	if err := s.apply(ready); err != nil {
		return err
	}
	if err := s.serveReads(ready.ReadStates); err != nil {
		return err
	}
	s.raft.Advance(ready)
	for _, peer := range s.sentSnapshots { // If a snapshot is lost, the peer rejects the next entries and gets another.
		s.raft.ReportSnapshot(peer, raft.SnapshotFinish)
	}
	s.sentSnapshots = nil
	if s.applied-s.snapshotIndex < s.config.SnapshotEvery {
		return nil
	}
	s.snapshotIndex = s.applied
	return s.storage.compact(s.applied, s.state.encode(), s.config.SnapshotEvery/2)
}

func (s *server) store(ready raft.Ready) error {
	if err := s.storage.save(ready); err != nil {
		return err
	}
	if ready.SoftState != nil && ready.RaftState == raft.StateLeader {
		s.env.Note(elected{s.storage})
	}
	if len(ready.Entries) > 0 {
		s.env.Note(stored{s.storage, ready.Entries[0].GetIndex(), s.raft.BasicStatus().RaftState == raft.StateLeader})
	}
	return nil
}

// apply applies the snapshot and the committed entries, and responds to the writes among them.
func (s *server) apply(ready raft.Ready) error {
	if !raft.IsEmptySnap(ready.Snapshot) {
		if err := s.restore(ready.Snapshot); err != nil {
			return err
		}
	}
	for _, e := range ready.CommittedEntries {
		var r request
		var refusal error
		if len(e.Data) > 0 { // The first entry of a leader is empty.
			if err := wire.UnmarshalStored(e.Data, wire.Plain(&r)); err != nil {
				return fmt.Errorf("entry %d: %w", e.GetIndex(), err)
			}
			refusal = s.state.write(r)
		}
		s.applied = e.GetIndex()
		s.env.Note(applied{s.applied, e.GetTerm(), s.storage.hard.GetTerm(), s.state})
		if c := s.waiting[r.ID]; c != nil {
			delete(s.waiting, r.ID)
			c.err = refusal
			c.done.Open()
		}
	}
	return nil
}

func (s *server) restore(snapshot *pb.Snapshot) (err error) {
	meta := snapshot.GetMetadata()
	s.state, err = decodeState(snapshot.GetData())
	if err != nil {
		return fmt.Errorf("snapshot %d: %w", meta.GetIndex(), err)
	}
	s.applied, s.snapshotIndex = meta.GetIndex(), meta.GetIndex()
	s.env.Note(applied{s.applied, meta.GetTerm(), s.storage.hard.GetTerm(), s.state})
	return nil
}

// serveReads responds to the reads whose read index has been applied.
func (s *server) serveReads(confirmed []raft.ReadState) error {
	for _, read := range confirmed {
		var id operationID
		if err := wire.UnmarshalStored(read.RequestCtx, wire.Plain(&id)); err != nil {
			return fmt.Errorf("read index %d: %w", read.Index, err)
		}
		if c := s.waiting[id]; c != nil {
			delete(s.waiting, id)
			c.readIndex, s.reads = read.Index, append(s.reads, c)
		}
	}
	s.reads = slices.DeleteFunc(s.reads, func(c *call) bool {
		if c.readIndex > s.applied {
			return false
		}
		c.response = s.state.read(c.Key)
		c.done.Open()
		return true
	})
	return nil
}
