package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/ledger"
)

// isEtcd reports whether an argument names a ledger in etcd rather than a directory.
func isEtcd(place string) bool { return strings.HasPrefix(place, "etcd://") }

// dropUnfinished prepares a ledger that was restored from a backup, by deleting its unfinished jobs. They cannot
// continue: workers have discarded the reports that the gate has acknowledged since the backup, and a job that was
// queued then may have run or been cancelled since.
func dropUnfinished(c *remote.Process, arguments []string) error {
	open := dataFlag{Data: arguments[0]}.open
	if isEtcd(arguments[0]) {
		open = func() (ledger.Ledger, func(), error) {
			return (&ledgerFlags{Ledger: arguments[0]}).open(nodeLogger(c, false))
		}
	}
	kept, closeLedger, err := open()
	if err != nil {
		return err
	}
	defer closeLedger()
	if shared, is := kept.(ledger.Shared); is {
		self := ledger.Candidate{ID: rand.Uint64() | 1, Address: "drop-unfinished"} //nolint:gosec // only unique
		if err := awaitLease(c, shared, self); err != nil {
			return err
		}
		defer func() {
			if err := shared.Release(c.StopNow, self); err != nil {
				c.Problem(fmt.Errorf("the lease was not released, so no gate can lead until it has expired: %w", err))
			}
		}()
	}
	dropped, ended, err := keepEndedJobs(c.Ctx, kept)
	if err != nil {
		return err
	}
	if len(dropped) > 0 {
		printStoredJobs(c, dropped)
	}
	c.Printf("%d unfinished jobs are dropped, and %d that have ended are kept\n", len(dropped), ended)
	return nil
}

// maxLease is a little more than the longest lease of a gate. A lease that is still held after maxLease is being
// renewed by a live gate.
const maxLease = 70 * time.Second

// awaitLease takes the lease, so that no gate leads while the ledger changes. A restored etcd still has the lease of
// the gate that led at the time of the backup, until that lease expires.
func awaitLease(c *remote.Process, shared ledger.Shared, self ledger.Candidate) error {
	for begun, told := time.Now(), false; ; told = true {
		holder, err := shared.Lease(c.Ctx, self, maxLease)
		switch {
		case err != nil || holder == self:
			return err
		case time.Since(begun) > maxLease:
			return fmt.Errorf("the gate at %s leads: stop all gates first", holder.Address)
		case !told:
			fmt.Fprintf(c.Err, "waiting until the lease of the gate at %s ends; all gates must be stopped\n",
				holder.Address)
		}
		select {
		case <-c.Ctx.Done():
			return c.Ctx.Err()
		case <-time.After(time.Second / 4):
		}
	}
}

// keepEndedJobs deletes all records except the records of jobs that have ended, in one commit. It also deletes the
// gate's own record, so that managers and clients treat the next gate as a new gate, and give up the previous gate's
// jobs.
func keepEndedJobs(ctx context.Context, l ledger.Ledger) (dropped []gate.StoredJob, ended int, err error) {
	token, err := l.Claim(ctx)
	if err != nil {
		return nil, 0, err
	}
	jobs, err := gate.Inspect(l)
	if err != nil {
		return nil, 0, err
	}
	keep := map[string]bool{}
	for _, job := range jobs {
		if job.State.Terminal() {
			keep[job.ID] = true
		} else {
			dropped = append(dropped, job)
		}
	}
	var changes []ledger.Change
	err = l.Read(ctx, func(key string, _ []byte) error {
		rest, ofJob := strings.CutPrefix(key, "job/") // package ledger documents the format of the keys
		if id, _, _ := strings.Cut(rest, "/"); !ofJob || !keep[id] {
			changes = append(changes, ledger.Change{Key: key, Delete: true})
		}
		return nil
	})
	if err == nil && len(jobs)+len(changes) == 0 {
		err = errors.New("the ledger is empty: is it the --data or --ledger of the gates?")
	}
	if err != nil {
		return nil, 0, err
	}
	return dropped, len(keep), l.Commit(ctx, token, changes)
}
