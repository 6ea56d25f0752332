package harness

import (
	"cmp"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/internal/loadtest/archive"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/model"
	"github.com/windtunnel/windtunnel/sim"
)

// GateFolders are the values of a gate's flags --results and --data. The node's simulated disk stands for the folder
// of results that follows from them.
type GateFolders struct{ Results, Data string }

// addArchive gives a gate the archive that the command would give it.
func (f GateFolders) addArchive(env core.Env, config *gate.Config) {
	if archive.Folder(f.Results, f.Data) != "" {
		config.Results = archive.New(env, archive.Config{Disk: sim.DiskOf(env), Document: documentOf})
	}
}

// documentOf returns the newest result of a job, without its figures.
func documentOf(job *gate.JobRecord) *results.Document {
	d := &results.Document{Job: job.Status.Job, Name: job.Name, Started: &job.Started}
	for push := range job.Pushes {
		if push.Final != nil {
			d.State, d.Revision = push.Final.State.String(), push.Final.Revision
		}
	}
	return d
}

// watchedArchive tells the audit what a gate stores.
type watchedArchive struct {
	gate.Archive
	audit *invariant.Audit
	node  string
}

// Store implements gate.Archive.
func (a watchedArchive) Store(job *gate.JobRecord) error {
	err := a.Archive.Store(job)
	a.audit.ResultStored(a.node, err)
	if err != nil {
		return err //nolint:wrapcheck // the gate must get the error unchanged
	}
	stored := model.Archived{Name: job.Name, Owner: job.Owner, Team: job.Team, Started: job.Started, Status: job.Status}
	for push := range job.Pushes {
		stored.Result = cmp.Or(push.Final, stored.Result)
	}
	a.audit.Model.Archive(a.node, stored)
	return nil
}
