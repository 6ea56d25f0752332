package gate

import (
	"context"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/gate/internal/store"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// StoredJob is a job in a ledger.
type StoredJob struct {
	ID, Name string
	State    protocol.JobState
	Stored   time.Time    // when its state was written last, by the job's clock
	Totals   stats.Counts // the requests that were counted until then
	Bytes    int          // the size of the job's records

	// Status is the status that the job has when a gate restores it, without the numbers of counted and planned
	// requests.
	Status *protocol.JobStatus
}

// Inspect reads every job of a ledger as a gate would at its start, and changes nothing. It returns the jobs that it
// could read, ordered by id, and an error that names the first job that it could not read.
func Inspect(l ledger.Ledger) (jobs []StoredJob, err error) {
	all, err := store.Read(context.Background(), l)
	if err != nil {
		return nil, err
	}
	for _, found := range all.Jobs {
		stored, readErr := inspect(found)
		if readErr == nil {
			jobs = append(jobs, stored)
		} else if err == nil {
			err = fmt.Errorf("gate: job %s in the ledger: %w", found.ID, readErr)
		}
	}
	return jobs, err
}

func inspect(found *store.Found) (StoredJob, error) {
	config := job.Config{Config: accounting.Config{Windows: found.Plan.Spec.Windows}}
	j, _, err := found.Restore(config, found.StoredAt())
	if err != nil {
		return StoredJob{}, err
	}
	return StoredJob{
		ID: found.ID, Name: found.Plan.Spec.Name, State: j.View().Base.State, Stored: found.StoredAt().Wall(),
		Totals: j.Accounting().Totals.Counts(), Bytes: found.Bytes, Status: &j.View().Base,
	}, nil
}
