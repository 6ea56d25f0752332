package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"maps"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/windtunnel/windtunnel/sim/check"
)

// invariants returns the five safety properties of the Raft paper (figure 3), and its rule for what must be on stable
// storage before a server responds (figure 2). A history shows a violation only if a client happens to read its effect.
// These invariants fail at once, and name the server.
func invariants() []check.Invariant {
	return []check.Invariant{
		invariant{"election safety", electionSafety()},
		invariant{"leader append-only", leaderAppendOnly()},
		invariant{"log matching", logMatching()},
		invariant{"leader completeness", leaderCompleteness()},
		invariant{"state machine safety", stateMachineSafety()},
		invariant{"promises survive a restart", promisesSurvive()},
	}
}

// observer checks the next fact, an event that a server has recorded, and returns an error for a violation.
type observer func(check.Observation) error

type invariant struct {
	name    string
	observe observer
}

func (i invariant) Name() string                      { return i.name }
func (i invariant) Observe(o check.Observation) error { return i.observe(o) }
func (invariant) End() error                          { return nil }

// electionSafety: a term has at most one leader.
func electionSafety() observer {
	leaders := map[uint64]string{}
	return func(o check.Observation) error {
		if fact, ok := o.Event.(elected); ok {
			term := fact.storage.hard.GetTerm() // hard is Raft's HardState.
			if other := leaders[term]; other != "" && other != o.Node {
				return fmt.Errorf("%s and %s both lead term %d", other, o.Node, term)
			}
			leaders[term] = o.Node
		}
		return nil
	}
}

// leaderAppendOnly: a leader never overwrites entries of its log.
func leaderAppendOnly() observer {
	lastOfTerm := map[uint64]uint64{} // the last index that the leader of a term has stored
	return func(o check.Observation) (err error) {
		if fact, ok := o.Event.(stored); ok && fact.leads {
			term := fact.storage.hard.GetTerm()
			if fact.from <= lastOfTerm[term] {
				return fmt.Errorf("%s leads term %d, and overwrites entry %d", o.Node, term, fact.from)
			}
			lastOfTerm[term], err = fact.storage.LastIndex()
		}
		return err
	}
}

// logMatching: entries with the same index and term have the same content, and so have all entries before them.
func logMatching() observer {
	type position struct{ index, term uint64 }
	type content struct {
		data         []byte
		previousTerm uint64
	}
	known := map[position]content{}
	compare := func(node string, log *storage, from uint64) error {
		entries, err := log.entriesFrom(from)
		previous, termErr := log.Term(from - 1)
		for _, e := range entries {
			at := position{e.GetIndex(), e.GetTerm()}
			if c, ok := known[at]; ok && (c.previousTerm != previous || !bytes.Equal(c.data, e.Data)) {
				return fmt.Errorf("%s has another log up to entry %d of term %d than was stored before",
					node, at.index, at.term)
			}
			known[at], previous = content{e.Data, previous}, e.GetTerm()
		}
		return errors.Join(err, termErr)
	}
	return func(o check.Observation) error {
		switch fact := o.Event.(type) {
		case stored:
			return compare(o.Node, fact.storage, fact.from)
		case recovered:
			first, err := fact.storage.FirstIndex()
			return errors.Join(err, compare(o.Node, fact.storage, first))
		}
		return nil
	}
}

// leaderCompleteness: a leader has all entries that were committed in earlier terms.
func leaderCompleteness() observer {
	var committed []applied // by increasing index
	return func(o check.Observation) error {
		switch fact := o.Event.(type) {
		case applied:
			if len(committed) == 0 || fact.index > committed[len(committed)-1].index {
				committed = append(committed, fact)
			}
		case elected:
			leads := fact.storage.hard.GetTerm()
			for _, c := range committed {
				term, err := fact.storage.Term(c.index)
				if c.serverTerm < leads && term != c.term && !errors.Is(err, raft.ErrCompacted) {
					return fmt.Errorf("%s leads term %d without the committed entry %d", o.Node, leads, c.index)
				}
			}
		}
		return nil
	}
}

// stateMachineSafety: at one index all servers have the same state, whether from entries or from a snapshot.
func stateMachineSafety() observer {
	first := map[uint64]applied{}
	return func(o check.Observation) error {
		fact, ok := o.Event.(applied)
		if !ok {
			return nil
		}
		want, known := first[fact.index]
		if !known {
			fact.state = &state{content: content{maps.Clone(fact.state.Values), maps.Clone(fact.state.Sessions)}}
			first[fact.index] = fact
		} else if fact.term != want.term || !maps.Equal(fact.state.Values, want.state.Values) ||
			!maps.Equal(fact.state.Sessions, want.state.Sessions) {
			return fmt.Errorf("at index %d, %s has %v of term %d, but a server had %v of term %d",
				fact.index, o.Node, *fact.state, fact.term, *want.state, want.term)
		}
		return nil
	}
}

// promisesSurvive: after a restart, a server has the term, the vote and the entries that it has told others about.
func promisesSurvive() observer {
	type promise struct{ term, vote, index uint64 } // vote and index belong to that term
	promises := map[string]promise{}
	return func(o check.Observation) error {
		p := promises[o.Node]
		switch fact := o.Event.(type) {
		case promised: // The server sends its vote, or says that it has entries.
			m := fact.message
			if m.GetTerm() > p.term {
				p = promise{term: m.GetTerm()}
			}
			switch kind := m.GetType(); {
			case m.GetTerm() < p.term:
			case kind == pb.MsgVote:
				p.vote = m.GetFrom()
			case kind == pb.MsgVoteResp:
				p.vote = m.GetTo()
			default:
				p.index = max(p.index, m.GetIndex())
			}
			promises[o.Node] = p
		case recovered:
			hard := fact.storage.hard
			last, err := fact.storage.LastIndex()
			forgot := p.vote != raft.None && hard.GetVote() != p.vote || last < p.index
			if hard.GetTerm() < p.term || hard.GetTerm() == p.term && forgot {
				return fmt.Errorf("%s has %s, but had promised term %d, vote %d, and the log up to %d",
					o.Node, fact.AppendText(nil), p.term, p.vote, p.index)
			}
			return err
		}
		return nil
	}
}
