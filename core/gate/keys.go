package gate

import (
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/store"
)

// keys remembers which job each idempotency key names. Each team has its own keys, so several keys may have the same
// name. A key is forgotten when its job is, and no earlier than Config.KeyMemory after the submission. It is guarded by
// the lock of the gate's leadership term.
type keys []key

type key struct {
	store.Key
	since   core.Instant
	dropped bool // its job is forgotten; the key has not expired yet
}

// find returns the key that has this name, and an owner for which isOwn returns true.
func (k *keys) find(name string, isOwn func(owner) bool) (found store.Key, known bool) {
	for i := range *k {
		if entry := &(*k)[i]; entry.Name == name && isOwn(owner{entry.Owner, entry.Team}) {
			return entry.Key, true
		}
	}
	return store.Key{}, false
}

// add binds a key to its job.
func (k *keys) add(added store.Key, now core.Instant) { *k = append(*k, key{Key: added, since: now}) }

// drop records that a job is forgotten.
func (k *keys) drop(job string) {
	if i := slices.IndexFunc(*k, func(entry key) bool { return entry.Job == job }); i >= 0 {
		(*k)[i].dropped = true
	}
}

// expire forgets the keys that were accepted before the given instant and whose jobs are forgotten, and returns them.
func (k *keys) expire(before core.Instant) (expired []store.Key) {
	*k = slices.DeleteFunc(*k, func(entry key) bool {
		gone := entry.dropped && entry.since < before
		if gone {
			expired = append(expired, entry.Key)
		}
		return gone
	})
	return expired
}
