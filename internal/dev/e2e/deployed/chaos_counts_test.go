package deployed

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
	"github.com/windtunnel/windtunnel/internal/loadtest/storage"
	etcdledger "github.com/windtunnel/windtunnel/internal/loadtest/storage/etcd"
)

// storedJobs shuts all gates down and returns the jobs in their ledger, by name.
func (c *chaos) storedJobs() map[string]gate.StoredJob {
	for _, address := range c.gates {
		name, _, _ := strings.Cut(address, ":")
		c.shutDown(name)
	}
	var kept ledger.Ledger
	if c.ledger != "" {
		config, err := etcdledger.Parse(c.ledger)
		require.NoError(c.t, err)
		opened, err := etcdledger.Open(config)
		require.NoError(c.t, err)
		defer func() { _ = opened.Close() }()
		kept = opened
	} else {
		data, _ := c.nodes["gate-1"].Disk().ReadFile("/data/ledger.db")
		folder := c.t.TempDir()
		require.NoError(c.t, os.WriteFile(filepath.Join(folder, "ledger.db"), data, 0o600))
		opened, err := storage.OpenStopped(folder)
		require.NoError(c.t, err)
		defer func() { _ = opened.Close() }()
		require.NoError(c.t, opened.Verify())
		kept = opened
	}
	stored, err := gate.Inspect(kept)
	require.NoError(c.t, err)
	byName := map[string]gate.StoredJob{}
	for _, job := range stored {
		require.NotContains(c.t, byName, job.Name, "the job is in the ledger twice")
		byName[job.Name] = job
	}
	return byName
}

// judgeCounts compares the counts of every job in the client's result, in the ledger and at the target.
func (c *chaos) judgeCounts() {
	stored, counts := c.storedJobs(), c.target.counts()
	states, exact := map[string]int{}, 0 // exact counts the jobs whose result equals the target's count
	for _, job := range c.jobs {
		kept, received, r := stored[job.name], counts["/"+job.name], job.result
		delete(counts, "/"+job.name)
		if job.id == "" {
			require.Zero(c.t, received, "%s has sent load, and its client found no such job: %s", job.name, job.output)
			continue
		}
		require.Equal(c.t, job.id, kept.ID, "%s in the ledger: %s", job.name, job.output)
		require.NotNil(c.t, r, "%s never ended for its client, and is %v: %s", job.name, kept.State, job.output)
		require.Equal(c.t, kept.State.String(), r.State, "%s: %s", job.name, job.output)
		require.LessOrEqual(c.t, r.Requests, kept.Totals.Sent(), "%s: %s", job.name, job.output)
		require.NoError(c.t, audit.AddsUp(r), "%s: %s", job.name, job.output)
		// The result must account for the number of requests that the target has received.
		require.NoError(c.t, audit.CheckReceivedUnderFaults(r, received), "%s: %s", job.name, job.output)
		states[r.State]++
		if received == r.Requests {
			exact++
		}
	}
	assert.Empty(c.t, counts, "the target has requests of no job")
	assert.NotZero(c.t, states["COMPLETED"])
	c.t.Logf("%d jobs: %v; in %d of them the result equals the target's count", len(c.jobs), states, exact)
}
