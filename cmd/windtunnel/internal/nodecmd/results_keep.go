package nodecmd

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/internal/loadtest/archive"
	"github.com/windtunnel/windtunnel/internal/loadtest/criteria"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
	"github.com/windtunnel/windtunnel/internal/version"
)

// resultsFlags say which results a gate keeps.
type resultsFlags struct {
	Results     string        `help:"Directory that keeps the results of jobs: windtunnel results." placeholder:"DIR"`
	ResultsFor  time.Duration `help:"How long a result is kept; 0s for ever." default:"2160h"`
	ResultsSize uint32        `help:"MB of results that are kept, the newest first; 0 for any number." default:"1000"`
}

// open opens the directory. Without the flag it returns nil.
func (f resultsFlags) open() (*archive.Archive, error) {
	if f.Results == "" {
		return nil, nil
	}
	return archive.Open(f.Results, archive.Limits{Age: f.ResultsFor, Bytes: int64(f.ResultsSize) << 20})
}

// resultKeeper stores the results of a gate's jobs when they have ended. It reads them like a client that follows a
// job, so that they are what `run` writes.
type resultKeeper struct {
	gate   *gate.Gate
	kept   *archive.Archive
	client *client.Client
	log    *slog.Logger
	again  map[string]time.Time // jobs whose result was incomplete, or could not be stored: when to try again
	failed map[string]bool      // those whose failure was logged
}

const (
	keepInterval = 2 * time.Second
	// A result is read again while something is missing in it: late measurements may arrive.
	keepAgainAfter = 20 * time.Second
	// maxKeepWait bounds the time for one result, which is there already.
	maxKeepWait = 30 * time.Second
)

// keepResults stores results until ctx ends.
func keepResults(
	ctx context.Context, c *remote.Process, g *gate.Gate, at core.Address, kept *archive.Archive, log *slog.Logger,
) {
	gateClient, stop, err := c.StartClient(at, c.Logger(false), 0)
	if err != nil {
		log.Error("results cannot be kept", "error", err)
		return
	}
	defer stop()
	k := &resultKeeper{g, kept, gateClient, log, map[string]time.Time{}, map[string]bool{}}
	ticker := time.NewTicker(keepInterval)
	defer ticker.Stop()
	for {
		k.round(ctx)
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (k *resultKeeper) round(ctx context.Context) {
	jobs := k.gate.EndedJobs()
	for _, job := range jobs {
		again, waits := k.again[job.ID]
		if ctx.Err() != nil || waits && time.Now().Before(again) || !waits && k.kept.Has(job.ID) {
			continue
		}
		complete, err := k.keep(ctx, job)
		delete(k.again, job.ID)
		if err != nil || !complete {
			k.again[job.ID] = time.Now().Add(keepAgainAfter)
		}
		if err != nil && ctx.Err() == nil && !k.failed[job.ID] {
			k.failed[job.ID] = true
			k.log.Warn("a result is not kept; trying again while the gate has the job", "job", job.ID, "error", err)
		}
	}
	if len(jobs) == 0 {
		clear(k.again)
		clear(k.failed)
	}
}

// keep stores the result of a job, as it is now.
func (k *resultKeeper) keep(ctx context.Context, job gate.EndedJob) (complete bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxKeepWait)
	defer cancel()
	status, err := k.client.Status(ctx, job.ID)
	if err != nil {
		return false, err
	}
	judged, err := criteria.OfFollowed(status, nil)
	if err != nil {
		return false, err
	}
	recorder := series.New(judged.Recording)
	session := k.client.AttachWith(job.ID, 0, func(s *client.Session) {
		_, err = s.Subscribe("series", recorder.Callbacks())
	})
	defer session.Close()
	if err != nil {
		return false, err
	}
	result, err := session.Wait(ctx)
	if err != nil {
		return false, err
	}
	select {
	case <-recorder.Ended():
	case <-ctx.Done():
		return false, errors.New("the course of the job did not arrive")
	}
	result.Name = job.Name
	end := outcome.Ending{
		Result: &result, Status: session.Books().Status, Started: time.Now().Add(-job.Age), Course: recorder,
		Windtunnel: version.String(), WarmUp: judged.Thresholds.WarmUp, Plan: judged.Plan,
	}
	end.Judge(judged.Thresholds)
	document := end.Document()
	document.Owner = job.Owner
	return document.Complete, k.kept.Add(document)
}
