package raftstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/windtunnel/windtunnel/core"
)

const (
	snapshotName = "snapshot" // one pb.Snapshot
	walName      = "wal"      // records with the hard state and new entries, each as a pb.Message
)

// storage is what Raft must remember, in memory and on a disk. After an error, open it again instead of using it:
// nobody knows what a failed sync has stored, and a second sync does not tell.
type storage struct {
	*raft.MemoryStorage
	id   uint64 // the server's ID; each record of the log has it
	disk core.Disk
	wal  *recordFile
	hard *pb.HardState
}

// ErrEmpty says that a disk has no state. The server may have voted and acknowledged writes with an earlier disk, and
// Raft is not safe if it forgets that.
var ErrEmpty = errors.New("the disk is empty: a server that has lost its data must not join again under its ID")

// Create prepares the disk of one server of a new cluster. Never call it for a server that has been a member. It
// returns fs.ErrExist if the disk is prepared already.
func Create(disk core.Disk, config Config) error {
	if err := config.Validate(); err != nil {
		return err
	}
	if _, err := readSnapshot(disk, len(config.Servers)); !errors.Is(err, ErrEmpty) {
		return cmp.Or(err, fmt.Errorf("the disk has the state of a server: %w", fs.ErrExist))
	}
	members := new(pb.ConfState)
	for i := range config.Servers {
		members.Voters = append(members.Voters, uint64(i+1))
	}
	first := &pb.SnapshotMetadata{Index: new(uint64(1)), Term: new(uint64(1)), ConfState: members}
	return (&storage{disk: disk}).writeSnapshot(&pb.Snapshot{Metadata: first})
}

// openStorage recovers the storage of a disk.
func openStorage(disk core.Disk, config Config) (*storage, error) {
	snapshot, err := readSnapshot(disk, len(config.Servers))
	if err != nil {
		return nil, err
	}
	hard, entries, err := readWAL(disk, config.ID)
	if err != nil {
		return nil, err
	}
	// After a crash within checkpoint, the snapshot is newer than the log.
	meta := snapshot.GetMetadata()
	if hard.GetTerm() < meta.GetTerm() {
		hard.Term, hard.Vote = meta.Term, nil
	}
	hard.Commit = new(max(hard.GetCommit(), meta.GetIndex()))
	s := &storage{MemoryStorage: raft.NewMemoryStorage(), id: config.ID, disk: disk, hard: hard}
	err = errors.Join(s.ApplySnapshot(snapshot), s.SetHardState(hard), s.Append(entriesAfter(meta, entries)))
	if err != nil {
		return nil, err
	}
	// The log may end with a torn record, and what was readable may never have reached the disk. So write it all again.
	return s, s.checkpoint()
}

func readSnapshot(disk core.Disk, servers int) (*pb.Snapshot, error) {
	records, err := readRecords(disk, snapshotName)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, ErrEmpty
	case err != nil:
		return nil, err
	case len(records) != 1:
		return nil, fmt.Errorf("the file %s is damaged", snapshotName)
	}
	snapshot := new(pb.Snapshot)
	if err := proto.Unmarshal(records[0], snapshot); err != nil {
		return nil, err
	}
	if stored := snapshot.GetMetadata().GetConfState().GetVoters(); len(stored) != servers {
		return nil, fmt.Errorf("the disk belongs to a cluster of %d servers, not of %d", len(stored), servers)
	}
	return snapshot, nil
}

// readWAL replays the write-ahead log.
func readWAL(disk core.Disk, id uint64) (hard *pb.HardState, entries []*pb.Entry, err error) {
	records, err := readRecords(disk, walName)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	hard = new(pb.HardState)
	for _, content := range records {
		record := new(pb.Message)
		if err := proto.Unmarshal(content, record); err != nil {
			return nil, nil, err
		}
		if owner := cmp.Or(record.GetFrom(), id); owner != id {
			return nil, nil, fmt.Errorf("the disk belongs to server %d, not to %d", owner, id)
		}
		hard = &pb.HardState{Term: record.Term, Vote: record.Vote, Commit: record.Commit}
		for _, e := range record.Entries {
			for len(entries) > 0 && entries[len(entries)-1].GetIndex() >= e.GetIndex() {
				entries = entries[:len(entries)-1] // A later leader has replaced this entry.
			}
			entries = append(entries, e)
		}
	}
	return hard, entries, nil
}

// entriesAfter returns the entries that continue a snapshot. There are none if the log conflicts with the snapshot.
func entriesAfter(snapshot *pb.SnapshotMetadata, entries []*pb.Entry) []*pb.Entry {
	for i, e := range entries {
		if e.GetIndex() == snapshot.GetIndex() && e.GetTerm() != snapshot.GetTerm() {
			return nil
		}
		if e.GetIndex() > snapshot.GetIndex() {
			return entries[i:]
		}
	}
	return nil
}

// save stores the snapshot, the hard state and the entries of a Ready.
func (s *storage) save(ready raft.Ready) error {
	if !raft.IsEmptyHardState(ready.HardState) {
		s.hard = ready.HardState
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		if err := errors.Join(s.ApplySnapshot(ready.Snapshot), s.Append(ready.Entries)); err != nil {
			return err
		}
		return s.checkpoint()
	}
	if raft.IsEmptyHardState(ready.HardState) && len(ready.Entries) == 0 {
		return nil
	}
	if err := errors.Join(s.Append(ready.Entries), s.wal.append(s.record(ready.Entries))); err != nil {
		return err
	}
	if ready.MustSync { // A new commit index alone may be lost.
		return s.wal.Sync()
	}
	return nil
}

func (s *storage) record(entries []*pb.Entry) *pb.Message {
	return &pb.Message{From: &s.id, Term: s.hard.Term, Vote: s.hard.Vote, Commit: s.hard.Commit, Entries: entries}
}

// compact replaces the log up to index by a snapshot. kept is how many of those entries stay in memory for followers.
func (s *storage) compact(index uint64, data []byte, kept uint64) error {
	if _, err := s.CreateSnapshot(index, nil, data); err != nil {
		return err
	}
	if err := s.Compact(index - kept); err != nil {
		return err
	}
	return s.checkpoint()
}

// checkpoint writes the snapshot, and then a new log with what follows it.
func (s *storage) checkpoint() error {
	snapshot, err := s.Snapshot()
	if err != nil {
		return err
	}
	if err := s.writeSnapshot(snapshot); err != nil {
		return err
	}
	return s.writeWAL(snapshot.GetMetadata().GetIndex() + 1)
}

func (s *storage) writeSnapshot(snapshot *pb.Snapshot) error {
	file, err := replaceFile(s.disk, snapshotName, snapshot)
	if err != nil {
		return err
	}
	return file.Close()
}

// writeWAL replaces the log with a new log that has the hard state, and the entries from an index on.
func (s *storage) writeWAL(from uint64) error {
	entries, err := s.entriesFrom(from)
	if err := errors.Join(err, s.close()); err != nil {
		return err
	}
	s.wal, err = replaceFile(s.disk, walName, s.record(entries))
	return err
}

func (s *storage) entriesFrom(index uint64) ([]*pb.Entry, error) {
	last, err := s.LastIndex()
	if err != nil || last < index {
		return nil, err
	}
	return s.Entries(index, last+1, math.MaxUint64)
}

func (s *storage) close() error {
	wal := s.wal
	s.wal = nil
	if wal == nil {
		return nil
	}
	return wal.Close()
}
