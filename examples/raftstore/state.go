package raftstore

import (
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Full is the error of a write for which the store has no room. It is not definite: a copy of the write that a retry
// has sent may find room later.
const Full = rpc.FirstOwn

// A snapshot must fit into one message of 4 MiB, or a server that has fallen behind could never catch up.
const (
	maxState = 4<<20 - 64<<10
	overhead = 32 // an upper bound of what a session, or the framing of a value, adds to a snapshot
)

// operationID identifies an operation of a client. Its retries have the same ID.
type operationID struct{ Client, Sequence uint64 }

// request is an operation of a client. A write is also the content of an entry of the log.
type request struct {
	ID         operationID
	Write      bool
	Key, Value string
}

// response is the result of a read, and empty for a write.
type response struct {
	Value string
	Found bool
}

// state is the replicated state machine.
type state struct {
	content
	size int // an upper bound of the size of its snapshot
}

// content is the data in a snapshot.
type content struct {
	Values map[string]string
	// Sessions has the sequence number of each client's latest write. A retry may put a write into the log twice, and
	// its second copy must not overwrite what others have written in between.
	Sessions map[uint64]uint64
}

func (s *state) write(r request) error {
	latest, hasSession := s.Sessions[r.ID.Client]
	if r.ID.Sequence <= latest {
		return nil
	}
	growth := sizeOf(r.Key, r.Value)
	if old, found := s.Values[r.Key]; found {
		growth -= sizeOf(r.Key, old)
	}
	if !hasSession {
		growth += overhead
	}
	if growth > 0 && s.size+growth > maxState {
		return rpc.Errorf(Full, "the store is full: it has %d of at most %d bytes", s.size, maxState)
	}
	s.Sessions[r.ID.Client], s.Values[r.Key], s.size = r.ID.Sequence, r.Value, s.size+growth
	return nil
}

func sizeOf(key, value string) int { return len(key) + len(value) + overhead }

func (s *state) read(key string) response {
	value, found := s.Values[key]
	return response{value, found}
}

func (s *state) encode() []byte { return wire.Marshal(wire.Plain(&s.content)) }

func decodeState(snapshot []byte) (*state, error) {
	s := new(state)
	err := wire.UnmarshalStored(snapshot, wire.Plain(&s.content))
	if s.Values == nil {
		s.Values = map[string]string{}
	}
	if s.Sessions == nil {
		s.Sessions = map[uint64]uint64{}
	}
	s.size = len(s.Sessions) * overhead
	for key, value := range s.Values {
		s.size += sizeOf(key, value)
	}
	return s, err
}
