package raftstore

import "github.com/windtunnel/windtunnel/core/wire"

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

// state is the replicated state machine. A snapshot has all of it.
type state struct {
	Values map[string]string
	// Sessions has the sequence number of each client's latest write. A retry may put a write into the log twice, and
	// its second copy must not overwrite what others have written in between.
	Sessions map[uint64]uint64
}

func (s *state) write(r request) {
	if r.ID.Sequence > s.Sessions[r.ID.Client] {
		s.Sessions[r.ID.Client], s.Values[r.Key] = r.ID.Sequence, r.Value
	}
}

func (s *state) read(key string) response {
	value, found := s.Values[key]
	return response{value, found}
}

func (s *state) encode() []byte { return wire.Marshal(wire.Plain(s)) }

func decodeState(snapshot []byte) (*state, error) {
	s := new(state)
	err := wire.UnmarshalStored(snapshot, wire.Plain(s))
	if s.Values == nil {
		s.Values = map[string]string{}
	}
	if s.Sessions == nil {
		s.Sessions = map[uint64]uint64{}
	}
	return s, err
}
