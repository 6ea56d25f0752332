//go:build unix

package main

import (
	"maps"
	"slices"
	"strconv"
	"syscall"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/load/results"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/storage"
	"github.com/windtunnel/windtunnel/storage/etcd"
)

// storedJobs stops all gates and reads their ledger.
func (c *chaos) storedJobs() []gate.StoredJob {
	for _, m := range c.members[:*chaosGates] {
		_ = m.now.Process.Signal(syscall.SIGTERM)
		<-m.now.ended
	}
	var kept ledger.Ledger
	if *chaosGates > 1 {
		config, err := etcd.Parse(c.data)
		require.NoError(c.t, err)
		opened, err := etcd.Open(config)
		require.NoError(c.t, err)
		defer func() { _ = opened.Close() }()
		kept = opened
	} else {
		opened, err := storage.OpenStopped(c.data)
		require.NoError(c.t, err)
		defer func() { _ = opened.Close() }()
		require.NoError(c.t, opened.Verify())
		kept = opened
	}
	stored, err := gate.Inspect(kept)
	require.NoError(c.t, err)
	return stored
}

// judgeCounts compares the three accounts of every job.
func (c *chaos) judgeCounts() {
	jobs := c.allJobs()
	stored := c.storedJobs()
	byName := map[string]gate.StoredJob{}
	for _, job := range stored {
		_, twice := byName[job.Name]
		require.False(c.t, twice, "%s is in the ledger twice", job.Name)
		byName[job.Name] = job
	}
	states, exact, received := map[string]int{}, 0, uint64(0)
	for _, job := range jobs {
		kept, known := byName[job.name]
		if job.id == "" {
			states["not submitted"]++
			if job.received > 0 {
				c.t.Errorf("%s has sent load, and its client found no such job: %s", job.name, job.output)
			}
			continue
		}
		if !known || kept.ID != job.id {
			c.t.Errorf("%s was accepted as %s, and the ledger has %q: %s", job.name, job.id, kept.ID, job.output)
			continue
		}
		if job.result == nil {
			c.t.Errorf("%s never ended for its client, and is %v in the ledger: %s", job.name, kept.State, job.output)
			continue
		}
		states[job.result.State]++
		c.compare(&job, kept)
		if received += job.received; job.received == job.result.Requests {
			exact++
		}
	}
	text := ""
	for _, state := range slices.Sorted(maps.Keys(states)) {
		text += " " + state + " " + strconv.Itoa(states[state])
	}
	c.log("%d jobs:%s", len(jobs), text)
	c.log("the target counted %d requests; its count is that of the result in %d jobs", received, exact)
	require.NotZero(c.t, states["COMPLETED"])
}

func (c *chaos) compare(job *chaosJob, kept gate.StoredJob) {
	r := job.result
	if r.State != kept.State.String() || r.Requests > kept.Totals.Sent() {
		c.t.Errorf("%s: the client was told %s with %d requests, and the ledger has %v with %d",
			job.name, r.State, r.Requests, kept.State, kept.Totals.Sent())
	}
	sum := results.Line{}
	if n := len(r.Reconciliation); n > 0 {
		sum = r.Reconciliation[n-1]
	}
	received := job.received
	maxSent := r.Requests + sum.UnknownAtMost + sum.RefusedSent + sum.Missing
	if received+r.Unknown < r.Requests || received > maxSent {
		c.t.Errorf("%s (%s): the target counted %d requests, and the result has %d, of which %d without an answer: %+v",
			job.name, r.State, received, r.Requests, r.Unknown, sum)
	}
}
