//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// startOnEtcd starts an etcd with further flags, and a cluster whose gate stores its jobs there.
//
// Each recoverFrom function of this file tests one row of "Recovering a cluster" in docs/operating/outages.md. A trial
// has the cluster and the row: r.command and r.message take the row's next command and message, and r.awaitNextMessage
// waits until a process has written the next message.
func (r *trial) startOnEtcd(members int, flags ...string) *etcdcluster.Cluster {
	need.Program(r.t, "etcdctl")
	etcd := startEtcd(r.t, members, flags...)
	endpoints := r.set("ETCDCTL_ENDPOINTS", strings.Join(etcd.Endpoints(), ","))
	r.set("MEMBER", etcd.Endpoints()[0])
	r.set("BACKUP", filepath.Join(r.t.TempDir(), "snapshot.db"))
	r.startCluster("--ledger", r.set("LEDGER", "etcd://"+endpoints+"/windtunnel"), "--lease", "5s")
	return etcd
}

func (r *trial) startMembers(members []*etcdcluster.Member) {
	for _, m := range members {
		require.NoError(r.t, m.Start())
	}
	for _, m := range members {
		require.NoError(r.t, m.Wait(r.t.Context()))
	}
}

func recoverFromAFullEtcd(r *trial) {
	r.startOnEtcd(1, "--quota-backend-bytes", "8000000")
	_, id := r.startLoad("running")
	// Another program writes one key again and again, and nobody compacts the history.
	r.runScript(`until etcdctl alarm list | grep -q NOSPACE; do
		head -c 1000000 /dev/zero | tr '\0' x | etcdctl put other || true
	done`)
	r.awaitNextMessage(r.nodes["gate"])
	r.awaitNextMessage(r.nodes["gate"])
	r.runScript(r.command())
	r.losesNothing(id, 0) // the job still runs, and counts every request that the target has received
}

func recoverFromNoMajority(r *trial) {
	lost := r.startOnEtcd(3).Members[1:]
	_, id := r.startLoad("running")
	for _, m := range lost {
		m.Kill()
	}
	r.awaitNextMessage(r.nodes["gate"])
	r.start("other", append([]string{"gate", "--name", "other"}, r.nodes["gate"].Args[2:]...)...)
	gates, noLeader := r.nodes["gate"].address+","+r.nodes["other"].address, r.message()
	for tries := 1; !r.run("list", "--gate", gates).awaitOutput(noLeader); tries++ { // until the lease has ended
		require.Less(r.t, tries, 30, "list never says %q", noLeader)
		time.Sleep(time.Second)
	}
	r.kill("other") // the manager does not have the address of this gate
	health, _ := r.tryScript(r.command(), "ETCDCTL_DIAL_TIMEOUT=2s")
	unhealthy := r.message().String()
	for _, m := range lost {
		require.Regexp(r.t, m.Endpoint()+".* "+unhealthy, health)
	}
	r.startMembers(lost)
	r.losesNothing(id, 0)
}

// restoreEtcd replaces the data of all members by the snapshot, and returns what drop-unfinished has printed.
func (r *trial) restoreEtcd(etcd *etcdcluster.Cluster) string {
	r.kill("gate")
	restore := r.command()
	for _, m := range etcd.Members {
		m.Kill()
		require.NoError(r.t, os.RemoveAll(m.DataDir()))
		r.runScript(restore, m.Variables()...)
	}
	r.startMembers(etcd.Members)
	drop := r.command()
	if output, err := r.tryScript(drop); err == nil {
		return output
	}
	return r.runScript(drop) // on a busy machine, an etcd that has just started may not respond in time
}

func recoverFromALostMajority(r *trial) {
	etcd := r.startOnEtcd(3)
	ended, requests := r.completes(r.runJob("ended", "250ms", 1, 0))
	running, id := r.startLoad("running")
	r.runScript(`ETCDCTL_ENDPOINTS="$MEMBER" etcdctl get any`) // the member has all that was written before
	for _, m := range etcd.Members[1:] {
		m.Kill()
	}
	r.awaitNextMessage(r.nodes["gate"])
	r.runScript(r.command())
	require.Contains(r.t, r.restoreEtcd(etcd), id)
	r.restart("gate")
	r.endWithoutTheirJobs(running) // the client reports that its job is lost, and writes a partial result
	r.worksAgain()
	r.stillHas(ended, requests)
}

func recoverFromALostEtcd(r *trial) {
	etcd := r.startOnEtcd(1)
	r.checkRestore(func() { r.runScript(r.command()) }, func() string {
		etcd.Members[0].Kill()
		r.awaitNextMessage(r.nodes["gate"])
		return r.restoreEtcd(etcd)
	})
}
