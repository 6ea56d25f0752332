package etcd

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/envtest"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/dev/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// killer kills one member after the other while the ledger is in use: at every third call, the member that is down
// starts again, and the next member is killed concurrently with the call.
type killer struct {
	cluster
	t     *testing.T
	calls int
	kills int
}

const callsPerKill = 3

// beside makes a call. At every third call, it concurrently kills a member.
func (k *killer) beside(call func() error) error {
	k.calls++
	if k.calls%callsPerKill != 0 {
		return k.repeat(call)
	}
	killed := make(chan struct{})
	next := k.next()
	go func() {
		defer close(killed)
		next.Kill()
	}()
	err := k.repeat(call)
	<-killed
	return err
}

// next starts the member that is down, and returns the member to kill now.
func (k *killer) next() *etcdcluster.Member {
	if k.kills > 0 {
		down := k.Members[(k.kills-1)%len(k.Members)]
		require.NoError(k.t, down.Start())
		require.NoError(k.t, down.Wait(k.t.Context()))
	}
	k.kills++
	return k.Members[(k.kills-1)%len(k.Members)]
}

// repeat repeats a call as a gate does: until there is a response, or another process owns the ledger.
func (k *killer) repeat(call func() error) error {
	for end := time.Now().Add(2 * time.Minute); ; {
		err := call()
		if err == nil || errors.Is(err, ledger.ErrFenced) || time.Now().After(end) {
			return err
		}
	}
}

// besideKills is a ledger whose calls run concurrently with the kills of its cluster's members.
type besideKills struct {
	*Ledger
	killer *killer
}

func (l besideKills) Claim(ctx context.Context) (token uint64, err error) {
	err = l.killer.beside(func() (err error) {
		token, err = l.Ledger.Claim(ctx)
		return err
	})
	return token, err
}

func (l besideKills) Read(ctx context.Context, f func(key string, value []byte) error) error {
	var records []ledger.Change
	err := l.killer.beside(func() error {
		records = nil // a reading that fails starts again
		return l.Ledger.Read(ctx, func(key string, value []byte) error {
			records = append(records, ledger.Change{Key: key, Value: append([]byte(nil), value...)})
			return nil
		})
	})
	for _, r := range records {
		if err == nil {
			err = f(r.Key, r.Value)
		}
	}
	return err
}

func (l besideKills) Commit(ctx context.Context, token uint64, changes []ledger.Change) error {
	return l.killer.beside(func() error { return l.Ledger.Commit(ctx, token, changes) })
}

func (l besideKills) Lease(
	ctx context.Context, c ledger.Candidate, length time.Duration,
) (holder ledger.Candidate, err error) {
	err = l.killer.repeat(func() (err error) {
		holder, err = l.Ledger.Lease(ctx, c, length)
		return err
	})
	return holder, err
}

func (l besideKills) Release(ctx context.Context, c ledger.Candidate) error {
	return l.killer.repeat(func() error { return l.Ledger.Release(ctx, c) })
}

// A ledger keeps all its promises while members are killed, one at a time.
func TestEtcdIsALedgerWhileItsMembersAreKilled(t *testing.T) {
	need.RealTime(t)
	t.Parallel()
	k := &killer{cluster: start(t), t: t}
	require.NoError(t, envtest.CheckLedger(func() (ledger.Ledger, error) {
		return besideKills{k.open(t, "a"), k}, nil
	}))
	require.Greater(t, k.kills, len(k.Members), "each member was killed")
	open := func() (ledger.Shared, error) { return besideKills{k.open(t, "a"), k}, nil }
	require.NoError(t, envtest.CheckShared(open, func(d time.Duration) {
		k.next().Kill()
		time.Sleep(d)
	}))
}
