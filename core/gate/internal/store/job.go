package store

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/core/gate/internal/digest"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/gate/internal/pushlog"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// These are the suffixes of the keys of a job's records. Each key begins with jobRecords and the job's id.
const (
	planRecord  = "/plan"
	stateRecord = "/state"
	pushRecords = "/push/"
	// changedRecord exists once the job's load was changed while it ran. Its value means nothing.
	changedRecord = "/changed"
)

// state is the record of a job's state.
type state struct {
	at      stats.Time // by the job's clock
	encoded []byte     // the job.Job
	number  uint64     // the number of the checkpoint
}

// Fields implements wire.Message.
func (s *state) Fields(c *wire.Coder) {
	wire.Int(c, 1, &s.at)
	c.Bytes(2, &s.encoded)
	c.Uint64(3, &s.number)
}

// Job tracks which records of a job the ledger has.
type Job struct {
	Number uint64 // the number of the last checkpoint

	key    Key
	plan   []byte // the encoded job.Plan; nil once the ledger has it
	digest uint64 // the hash of the state that was written last
	marked bool   // the ledger has its changedRecord
}

// NewJob returns the Job for a job that was just accepted, and has no records yet.
func NewJob(id string, plan *job.Plan) *Job {
	return &Job{key: KeyOf(id, plan), plan: wire.Marshal(plan)}
}

// Checkpoint returns the changes that bring the ledger up to date with the job, or none if it is up to date.
func (s *Job) Checkpoint(j *job.Job, now stats.Time) (changes []ledger.Change) {
	prefix := jobRecords + s.key.Job
	if s.plan != nil {
		changes, s.plan = append(changes, ledger.Change{Key: prefix + planRecord, Value: s.plan}), nil
	}
	if j.Changed() && !s.marked {
		changes, s.marked = append(changes, ledger.Change{Key: prefix + changedRecord, Value: []byte{1}}), true
	}
	s.Number++
	encoded, pushes := wire.Marshal(j), j.Accounting().Pushes.Changes()
	// The state record holds the number of the newest checkpoint, so it is also written when only pushes have changed.
	if d := digest.OfBytes(encoded); d != s.digest || len(pushes) > 0 {
		s.digest = d
		changes = append(changes,
			ledger.Change{Key: prefix + stateRecord, Value: wire.Marshal(&state{now, encoded, s.Number})})
	}
	return s.appendPushes(changes, pushes)
}

// Removal returns the changes that remove the job. Its idempotency key stays until it expires.
func (s *Job) Removal(j *job.Job) []ledger.Change {
	prefix := jobRecords + s.key.Job
	changes := []ledger.Change{
		{Key: prefix + planRecord, Delete: true}, {Key: prefix + stateRecord, Delete: true},
		{Key: s.key.record(), Value: wire.Marshal(&s.key)},
	}
	if j.Changed() {
		changes = append(changes, ledger.Change{Key: prefix + changedRecord, Delete: true})
	}
	return s.appendPushes(changes, j.Accounting().Pushes.Removal())
}

func (s *Job) appendPushes(changes []ledger.Change, pushes []pushlog.Record) []ledger.Change {
	for _, p := range pushes {
		changes = append(changes, ledger.Change{
			Key:   fmt.Sprintf("%s%s%s%016x", jobRecords, s.key.Job, pushRecords, p.Number),
			Value: []byte(p.Encoded), Delete: p.Encoded == "",
		})
	}
	return changes
}

// Found is the records of one job, as they were read.
type Found struct {
	ID    string
	Plan  job.Plan // Plan.Key is empty if the plan's record is missing
	Bytes int      // the size of all records

	state  state
	pushes []pushlog.Record // ascending
	err    error            // the error of the first record that cannot be read
}

func (f *Found) add(record string, value []byte) error {
	f.Bytes += len(value)
	switch record { // clone value: the ledger reuses it, and the decoded messages alias their input
	case planRecord:
		return wire.UnmarshalStored(slices.Clone(value), &f.Plan)
	case stateRecord:
		return wire.UnmarshalStored(slices.Clone(value), &f.state)
	case changedRecord:
		return nil
	}
	number, err := strconv.ParseUint(strings.TrimPrefix(record, pushRecords), 16, 64)
	f.pushes = append(f.pushes, pushlog.Record{Number: number, Encoded: string(value)})
	return err
}

// StoredAt returns the time of the job's last checkpoint.
func (f *Found) StoredAt() stats.Time { return f.state.at }

// Restore returns the job as it was at its last checkpoint. now must not be earlier than that.
func (f *Found) Restore(config job.Config, now stats.Time) (*job.Job, *Job, error) {
	if f.err != nil {
		return nil, nil, f.err
	}
	if f.Plan.Key == "" || f.state.encoded == nil {
		return nil, nil, fmt.Errorf("%w: a record is missing", stats.ErrInvalid)
	}
	j, err := job.Restore(f.ID, &f.Plan, f.state.encoded, f.pushes, config, now)
	return j, &Job{Number: f.state.number, key: KeyOf(f.ID, &f.Plan)}, err
}
