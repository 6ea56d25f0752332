//go:build unix

package main

import (
	"net"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// hungPeer returns an address at which only the kernel accepts connections, as for a process that is stopped.
func hungPeer(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	return listener.Addr().String()
}

// Each node and each command gets a list of addresses that begins with a hung peer. It must move on to the next
// address, both when it joins the cluster and when it makes calls.
func TestAHungPeerBlocksNoRoleAndNoCommand(t *testing.T) {
	need.Long(t)
	t.Parallel()
	s := &secureCluster{t: t, authority: filepath.Join(t.TempDir(), "authority")}
	f := &fleet{t: t, target: newCountingTarget(t), nodes: map[string]*process{}}
	f.start("gate", "gate", "--listen", "127.0.0.1:0", "--authority", s.authority, "--results", t.TempDir())
	gates := hungPeer(t) + "," + f.nodes["gate"].address
	f.start("manager", "manager", "--datacenter", "dc", "--listen", "127.0.0.1:0", "--gate", gates,
		"--join", "@"+s.token("manager", ""))
	f.start("worker", "worker", "--name", "w", "--manager", hungPeer(t)+","+f.nodes["manager"].address,
		"--join", "@"+s.token("worker", ""))
	token := "@" + s.token("client", "ann")
	client := func(gates string, args ...string) *process {
		return f.run(append(args, "--gate", gates, "--join", token)...)
	}

	run := client(gates, "run", f.target.URL, "--rate", "10/s", "--for", "1h")
	f.target.awaitRequests(t, 1, run)
	id := regexp.MustCompile(`job (j[0-9a-z]+)\W`)
	run.await(t, id)
	job := id.FindStringSubmatch(run.output.String())[1]
	follow := client(gates, "follow", job)
	for _, p := range []*process{
		client(gates, "list"), client(gates, "status", job), client(gates, "set", job, "--rate", "5/s"),
		client(gates, "results"), client(hungPeer(t)+","+gates, "status", job),
	} {
		require.Zero(t, p.awaitExit(), "%v", p.Args)
	}
	follow.awaitProgress()
	require.Zero(t, client(gates, "cancel", job).awaitExit())
	require.Equal(t, exitcode.Cancelled, run.awaitExit())
	require.Equal(t, exitcode.Cancelled, follow.awaitExit())
}
