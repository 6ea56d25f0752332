package gate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/store"
)

func anyOwner(owner) bool { return true }

func TestAnIdempotencyKeyExpiresOnlyIfItIsOldAndItsJobIsForgotten(t *testing.T) {
	for _, c := range []struct {
		name    string
		dropped bool         // the gate has forgotten the key's job
		before  core.Instant // keys that were added before this instant may expire
		known   bool         // the key must still be found
	}{
		{"its job is kept, however old", false, 1 << 40, true},
		{"its job is forgotten, but it is young", true, 100, true},
		{"its job is forgotten, and its time is over", true, 101, false},
	} {
		var k keys
		k.add(store.Key{Name: "key", Job: "job"}, 100)
		k.add(store.Key{Name: "other", Job: "another"}, 1<<41)
		if c.dropped {
			k.drop("job")
		}
		k.expire(c.before)
		_, known := k.find("key", anyOwner)
		require.Equal(t, c.known, known, c.name)
		_, known = k.find("other", anyOwner)
		require.True(t, known, c.name)
	}
}

func TestAForgottenKeyMayNameAnotherJob(t *testing.T) {
	var k keys
	first, next := store.Key{Name: "key", Job: "job", Digest: 7}, store.Key{Name: "key", Job: "next", Digest: 8}
	k.add(first, 100)
	k.drop("job")
	require.Equal(t, []store.Key{first}, k.expire(200))
	k.add(next, 300)
	k.drop("unknown") // has no effect
	require.Empty(t, k.expire(400))
	found, _ := k.find("key", anyOwner)
	require.Equal(t, next, found)
}
