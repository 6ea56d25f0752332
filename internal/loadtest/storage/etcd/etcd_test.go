package etcd

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/envtest"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/dev/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// cluster is an etcd cluster of three members on this machine.
type cluster struct{ *etcdcluster.Cluster }

// start starts a cluster, which ends with the test.
func start(t *testing.T) cluster {
	t.Helper()
	need.Program(t, "etcd")
	c, err := etcdcluster.Start(t.Context(), 3)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return cluster{c}
}

func (c cluster) open(t *testing.T, prefix string) *Ledger {
	l, err := Open(Config{Endpoints: c.Endpoints(), Prefix: prefix})
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// claim claims the ledger, and retries until the cluster responds.
func claim(t *testing.T, l *Ledger) (token uint64) {
	require.Eventually(t, func() bool {
		var err error
		token, err = l.Claim(t.Context())
		return err == nil
	}, time.Minute, 100*time.Millisecond)
	return token
}

func TestEtcdIsALedgerForSeveralProcesses(t *testing.T) {
	need.RealTime(t)
	t.Parallel()
	c := start(t)
	claim(t, c.open(t, "other"))
	checkRestored(t, c.open(t, "restored"))
	require.NoError(t, envtest.CheckLedger(func() (ledger.Ledger, error) { return c.open(t, "a/b"), nil }))
	require.NoError(t, envtest.CheckShared(func() (ledger.Shared, error) { return c.open(t, "a/b"), nil }, time.Sleep))
}

// checkRestored simulates that etcd was restored from a backup. The ledger's owner must then be fenced, so that it does
// not write on top of a state from which some of its commits are missing.
func checkRestored(t *testing.T, l *Ledger) {
	token := claim(t, l)
	backup := l.version
	commit := func() error { return l.Commit(t.Context(), token, []ledger.Change{{Key: "lost"}}) }
	require.Eventually(t, func() bool { return commit() == nil }, time.Minute, 10*time.Millisecond)
	_, err := l.client.Put(t.Context(), l.prefix+"version", backup.String())
	require.NoError(t, err)
	require.ErrorIs(t, commit(), ledger.ErrFenced)
}

// Whatever a commit reported when the member was lost, it is safe to repeat, and no acknowledged commit is lost.
func TestALedgerSurvivesTheLossOfAMember(t *testing.T) {
	need.RealTime(t)
	c := start(t)
	l := c.open(t, "")
	token := claim(t, l)
	for n := range 60 {
		if n == 20 {
			c.Members[0].Kill()
		}
		changes := []ledger.Change{{Key: "last", Value: []byte(strconv.Itoa(n))}, {Key: fmt.Sprintf("n/%02d", n)}}
		require.Eventually(t, func() bool { return l.Commit(t.Context(), token, changes) == nil }, time.Minute,
			10*time.Millisecond)
	}
	records := map[string]string{}
	next := c.open(t, "")
	claim(t, next)
	require.NoError(t, next.Read(t.Context(), func(key string, value []byte) error {
		records[key] = string(value)
		return nil
	}))
	require.Len(t, records, 61)
	require.Equal(t, "59", records["last"])
	require.ErrorIs(t, l.Commit(t.Context(), token, nil), ledger.ErrFenced, "also a commit without changes")
}

// A commit that does not fit in one etcd transaction is first stored as redo records, and takes effect once the version
// key refers to them. If its owner stops then, the next owner applies the remaining records.
func TestTheNextOwnerFinishesALargeCommit(t *testing.T) {
	need.RealTime(t)
	c := start(t)
	l := c.open(t, "")
	token := claim(t, l)
	var changes []ledger.Change
	for n := range 500 {
		changes = append(changes, ledger.Change{Key: fmt.Sprintf("n/%03d", n), Value: []byte("x")})
	}
	ctx, cancel := context.WithCancel(t.Context())
	watcher := c.open(t, "")
	go func() { // cancels as soon as the commit is in effect
		for {
			v, err := watcher.readVersion(t.Context())
			if v.redo > 0 || err != nil || v.commit > 5 {
				cancel()
				return
			}
		}
	}()
	committed := l.Commit(ctx, token, changes)
	next, count := c.open(t, ""), 0
	claim(t, next)
	require.NoError(t, next.Read(t.Context(), func(string, []byte) error { count++; return nil }))
	require.Contains(t, []int{0, 500}, count, "all or none")
	if committed == nil {
		require.Equal(t, 500, count)
	}
	left, err := next.get(t.Context(), next.redo(0))
	require.NoError(t, err)
	require.True(t, count == 0 || len(left.Kvs) == 0)
}

func TestAnAddressNamesHostsAndAPrefix(t *testing.T) {
	got, err := Parse("etcd://127.0.0.1:1,[::1]:2/a/b")
	require.NoError(t, err)
	require.Equal(t, Config{Endpoints: []string{"127.0.0.1:1", "[::1]:2"}, Prefix: "a/b"}, got)
	for _, wrong := range []string{
		"", "http://127.0.0.1:1", "etcd://", "etcd:///a", "etcd://127.0.0.1", "etcd://127.0.0.1:1,",
	} {
		_, err := Parse(wrong)
		require.Error(t, err, "%q", wrong)
	}
	_, err = Parse("etcd://me:secret@127.0.0.1:1/a")
	require.ErrorContains(t, err, "ETCDCTL_PASSWORD")
	require.NotContains(t, err.Error(), "secret")
}
