package raftstore

import (
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"
)

// These are the facts that a server passes to Env.Note. Their pointers are valid only during that call.

// recovered says that a server has read its disk.
type recovered struct{ storage *storage }

// AppendText implements core.Event.
func (f recovered) AppendText(b []byte) []byte {
	hard := f.storage.hard
	last, _ := f.storage.LastIndex() // MemoryStorage.LastIndex never fails.
	return fmt.Appendf(b, "recovered term %d, vote %d, and the log up to %d", hard.GetTerm(), hard.GetVote(), last)
}

// stored says that a server has stored the entries from an index on.
type stored struct {
	storage *storage
	from    uint64
	leads   bool
}

// AppendText implements core.Event.
func (f stored) AppendText(b []byte) []byte { return fmt.Appendf(b, "stored the log from %d", f.from) }

// promised says that a server sends a message on which others rely: its vote, or that it has entries.
type promised struct{ message *pb.Message }

// AppendText implements core.Event.
func (f promised) AppendText(b []byte) []byte {
	m := f.message
	return fmt.Appendf(b, "sends %v to %d, in term %d at index %d", m.GetType(), m.GetTo(), m.GetTerm(), m.GetIndex())
}

// elected says that a server has become the leader.
type elected struct{ storage *storage }

// AppendText implements core.Event.
func (f elected) AppendText(b []byte) []byte {
	return fmt.Appendf(b, "leads term %d", f.storage.hard.GetTerm())
}

// applied says that a server's state machine has reached an index, by an entry or by a snapshot.
type applied struct {
	index, term uint64
	serverTerm  uint64 // the entry was committed in this term or in an earlier one
	state       *state
}

// AppendText implements core.Event.
func (f applied) AppendText(b []byte) []byte {
	return fmt.Appendf(b, "applied %d of term %d", f.index, f.term)
}
