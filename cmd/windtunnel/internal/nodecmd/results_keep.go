package nodecmd

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/archive"
	"github.com/windtunnel/windtunnel/internal/loadtest/observe"
)

// resultsFlags say which results a gate keeps.
type resultsFlags struct {
	Results     string        `help:"Directory that keeps the results of jobs: windtunnel results." placeholder:"DIR"`
	ResultsFor  time.Duration `help:"How long a result is kept; 0s for ever." default:"2160h"`
	ResultsSize uint32        `help:"MB of results that are kept, the newest first; 0 for any number." default:"1000"`
}

// open opens the directory. Without the flag it returns nil.
func (f resultsFlags) open(log *slog.Logger) (*keptResults, error) {
	if f.Results == "" {
		return nil, nil
	}
	kept, err := archive.Open(f.Results, archive.Limits{Age: f.ResultsFor, Bytes: int64(f.ResultsSize) << 20}, log)
	return &keptResults{kept, make(chan chan struct{})}, err
}

// keptResults is the archive of a gate, whose list includes the jobs that have just ended.
type keptResults struct {
	*archive.Archive
	// rounds asks keepResults to store the results of ended jobs now. keepResults closes the inner channel when it is
	// done.
	rounds chan chan struct{}
}

// List implements gate.Results. It first waits, for at most keepInterval, until the results of ended jobs are stored.
func (k *keptResults) List() []protocol.KeptResult {
	done, timeout := make(chan struct{}), time.After(keepInterval)
	select {
	case k.rounds <- done:
		select {
		case <-done:
		case <-timeout:
		}
	case <-timeout:
	}
	return k.Archive.List()
}

// resultKeeper stores the results of a gate's ended jobs. It reads each result like a client that follows the job, so
// the stored result equals the file that `run` writes.
type resultKeeper struct {
	gate   *gate.Gate
	kept   *archive.Archive
	client *client.Client
	log    *slog.Logger
	jobs   map[string]keeping // the ended jobs, by id
}

// keeping is the progress of storing the result of one job.
type keeping struct {
	done    bool      // the complete result was stored; it is not stored again after its file expires
	retryAt time.Time // when to try again if the result was incomplete, or could not be stored
	logged  bool      // a failure was logged
}

const (
	// keepInterval is the time between two rounds of storing results.
	keepInterval = 2 * time.Second
	// A result is read again while something is missing in it: late measurements may arrive.
	keepAgainAfter = 20 * time.Second
	// maxKeepWait bounds the time to read one result, which the gate already has.
	maxKeepWait = 30 * time.Second
)

// keepResults stores results until ctx ends.
func keepResults(
	ctx context.Context, c *remote.Process, g *gate.Gate, at core.Address, kept *keptResults, log *slog.Logger,
) {
	gateClient, stop, err := c.StartClient(at, c.Logger(false), 0)
	if err != nil {
		log.Error("results cannot be kept", "error", err)
		return
	}
	defer stop()
	k := &resultKeeper{gate: g, kept: kept.Archive, client: gateClient.Client, log: log}
	ticker := time.NewTicker(keepInterval)
	defer ticker.Stop()
	k.round(ctx)
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			k.round(ctx)
		case done := <-kept.rounds:
			k.round(ctx)
			close(done)
		}
	}
}

// round stores the results that are due, and removes those that have expired.
func (k *resultKeeper) round(ctx context.Context) {
	jobs := map[string]keeping{} // drops the jobs that the gate has forgotten
	for _, job := range k.gate.EndedJobs() {
		state, known := k.jobs[job.ID]
		if !known {
			state.done = k.kept.Has(job.ID)
		}
		if !state.done && ctx.Err() == nil && !time.Now().Before(state.retryAt) {
			complete, err := k.keep(ctx, job)
			state.done, state.retryAt = complete && err == nil, time.Now().Add(keepAgainAfter)
			if err != nil && ctx.Err() == nil && !state.logged {
				state.logged = true
				k.log.Warn("a result is not kept; trying again while the gate has the job", "job", job.ID, "error", err)
			}
		}
		jobs[job.ID] = state
	}
	k.jobs = jobs
	k.kept.Expire(time.Now())
}

// keep stores the result of a job, as it is now.
func (k *resultKeeper) keep(ctx context.Context, job gate.EndedJob) (complete bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxKeepWait)
	defer cancel()
	status, err := k.client.Status(ctx, job.ID)
	if err != nil {
		return false, err
	}
	followed, err := observe.Attach(k.client, status)
	if err != nil {
		return false, err
	}
	defer followed.Close()
	followed.Name, followed.Started = job.Name, time.Now().Add(-job.Age)
	// Unjudged is the error if the job's thresholds cannot be read.
	if err := cmp.Or(followed.Unjudged, followed.Wait(ctx)); err != nil {
		return false, err
	}
	document := followed.Document()
	document.Owner, document.Team = job.Owner, job.Team
	return document.Complete, k.kept.Add(document)
}
