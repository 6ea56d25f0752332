package memory

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/envtest"
	"github.com/windtunnel/windtunnel/core/ledger"
)

func TestAServerIsALedgerForSeveralProcesses(t *testing.T) {
	w, server := newWorld(t, 1), &Server{}
	w.AddNode("l", func(env core.Env) { _ = server.Run(env, "l:1") })
	w.Workload(w.AddNode("n", func(core.Env) {}), "test", func(env core.Env) {
		_ = env.Sleep(env.Context(), time.Second)
		opened := 0
		open := func() (ledger.Shared, error) {
			opened++
			return Dial(env, "n:"+strconv.Itoa(opened), "l:1")
		}
		if err := envtest.CheckLedger(func() (ledger.Ledger, error) { return open() }); err != nil {
			t.Error(err)
		}
		if err := envtest.CheckShared(open, func(d time.Duration) { _ = env.Sleep(env.Context(), d) }); err != nil {
			t.Error(err)
		}
	})
	require.Nil(t, w.Run())
}

func TestAServerHasAKeyFromItsCommitToItsDeletion(t *testing.T) {
	w, server := newWorld(t, 1), &Server{}
	w.AddNode("l", func(env core.Env) { _ = server.Run(env, "l:1") })
	var has []bool
	w.Workload(w.AddNode("n", func(core.Env) {}), "test", func(env core.Env) {
		_ = env.Sleep(env.Context(), time.Second)
		l, err := Dial(env, "n:1", "l:1")
		if !assert.NoError(t, err) {
			return
		}
		token, err := l.Claim(env.Context())
		assert.NoError(t, err)
		for _, c := range []ledger.Change{{Key: "other"}, {Key: "k"}, {Key: "k", Delete: true}} {
			assert.NoError(t, l.Commit(env.Context(), token, []ledger.Change{c}))
			has = append(has, server.Has("k"))
		}
	})
	require.Nil(t, w.Run())
	require.Equal(t, []bool{false, true, false}, has, "a record with an empty value counts")
}
