package etcd

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A gate must start while etcd is down, with or without a password.
func TestALedgerWithAPasswordWaitsForItsCluster(t *testing.T) {
	need.RealTime(t)
	t.Parallel()
	need.Program(t, "etcd")
	started, err := etcdcluster.Start(t.Context(), 1)
	require.NoError(t, err)
	t.Cleanup(started.Close)
	c, member := cluster{started}, started.Members[0]
	admin := c.open(t, "").client
	require.Eventually(t, func() bool {
		_, err := admin.UserAdd(t.Context(), "root", "secret")
		return err == nil
	}, time.Minute, 100*time.Millisecond)
	_, err = admin.UserGrantRole(t.Context(), "root", "root")
	require.NoError(t, err)
	_, err = admin.AuthEnable(t.Context())
	require.NoError(t, err)

	member.Kill()
	config := Config{Endpoints: c.Endpoints(), User: "root", Password: "secret"}
	l, err := Open(config)
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	_, err = l.Claim(t.Context())
	require.ErrorContains(t, err, "ledger: ")
	require.NoError(t, member.Start())
	require.NotZero(t, claim(t, l))

	config.Password = "wrong"
	_, err = Open(config)
	require.ErrorContains(t, err, "invalid user ID or password")
}
