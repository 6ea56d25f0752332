// Package ledger is where a gate keeps what must survive it: a map of records, written in atomic steps.
//
// A [Ledger] has one owner at a time. Claim makes the caller the owner and returns its token, which is greater than all
// earlier tokens. Every commit is conditional on the token, so an earlier owner that is still running cannot change
// anything: compare-and-set, with one version for the whole ledger.
//
// # What a gate stores
//
// Records are written whole. There are no deltas, so a gate reads its state without a replay, and a commit that is
// repeated has no further effect.
//
//	gate            format version, and the boot id that managers and clients know
//	job/ID/plan     the job as it was accepted, and its idempotency key; written once
//	job/ID/state    everything else of the job: state, workflows, splits, attempts, results, and the accounting with
//	                each stream's next entry and the windows that may still change; written when it has changed
//	job/ID/push/N   push number N, written once
//	job/ID/changed  exists once its load was changed
//	key/KEY         an idempotency key whose job is forgotten; if clients have certificates, KEY is followed by a
//	                line break and the job's ID
//
// # What is stored before it is promised
//
// Nothing that depends on a change leaves the gate before the commit that holds the change: responses to submissions,
// cancellations and managers, acknowledgements (marks) that let workers drop their reports, requests to managers, and
// pushes to clients. So when a gate dies, its successor knows everything that the gate has confirmed, and peers repeat
// the requests that got no response. A late message of the previous gate is no different from a late message of the new
// gate.
//
// A job commits at once when anything but a mark waits for the commit, and otherwise every 250 ms. Commits of all jobs
// that are due together are one write.
//
// # Bounds and expiry
//
// The ledger has the same pushes of a job as the gate's memory, so the gate's memory budget bounds both. All records of
// a job are deleted when the gate forgets the job. Its idempotency key is deleted when the key expires.
//
// # Several gates
//
// Gates that share a ledger ([Shared]) elect a leader with a lease, and the other gates stand by. The lease only says
// who should claim the ledger. What keeps two gates apart is the token, which does not depend on any clock:
//
//   - When clocks drift, or the lease ends early or late, two gates may both believe that they lead. Only the one with
//     the greater token can commit, so only that one can promise anything. The other ends its term with ErrFenced.
//   - When the holder pauses, the lease ends meanwhile and another gate claims the ledger. The previous holder does not
//     know that when it continues. It can repeat what it had promised before, which its successor knows, too. Every new
//     response waits for a commit, even if there is nothing to write, and that commit fails.
//   - When the ledger is down, nobody can take the lease. The holder stops leading before its lease can have ended, by
//     its own monotonic clock, and managers and clients wait. Load continues for as long as managers let it run.
//
// # Implementations
//
// Package storage keeps a ledger in a file, and package storage/etcd in an etcd cluster, for several gates. Package
// memory simulates both, with slow writes, failures, a full disk, lost acknowledgements and crashes in the middle of a
// write. All pass the tests in core/envtest.
package ledger

import (
	"context"
	"errors"
	"time"
)

var (
	// ErrFenced means that another process has claimed the ledger since: the caller owns nothing any more.
	ErrFenced = errors.New("another process owns the ledger now")
	// ErrFull means that there is no room for the records. A later commit may succeed.
	ErrFull = errors.New("no space left for the ledger")
)

// Ledger is a map of records. Its methods may wait, and are called by one task at a time.
type Ledger interface {
	// Claim makes the caller the owner and returns its token.
	Claim(ctx context.Context) (token uint64, err error)
	// Read calls f for each record, ascending by key, and returns the first error. f must not keep value.
	Read(ctx context.Context, f func(key string, value []byte) error) error
	// Commit applies all changes or none. If it returns nil, they survive any crash. ErrFenced means that nothing was
	// applied. After any other error they may have been applied: the caller repeats them.
	Commit(ctx context.Context, token uint64, changes []Change) error
}

// Shared is a ledger for several processes. Its methods are safe for concurrent use.
type Shared interface {
	Ledger
	// Lease gives the lease to the candidate if nobody else holds it, and returns who holds it now. A candidate holds
	// it for about length from when the call was made. It must not rely on the exact end: clocks drift, and a lease may
	// last longer, for example after a failure of the ledger.
	Lease(ctx context.Context, c Candidate, length time.Duration) (holder Candidate, err error)
	// Release ends the lease if the candidate has it.
	Release(ctx context.Context, c Candidate) error
}

// Candidate is a process that may lead.
type Candidate struct {
	ID      uint64 // random, chosen when the process starts; unique among processes
	Address string // where others reach it; used only in messages for people
}

// Change sets the value of a key, or deletes the key.
type Change struct {
	Key    string
	Value  []byte
	Delete bool
}
