package outcome

import (
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// Ending is everything known about a job that has ended, or whose end will remain unknown.
type Ending struct {
	Result      *protocol.JobResult
	Status      protocol.JobStatus // the newest status, with the reasons why workflows ended
	Thresholds  []results.Threshold
	Interrupted bool               // the user did not want to wait for the result
	Aborted     *results.Threshold // the crossed threshold for which the run was cancelled
	ByInterim   bool               // Aborted was crossed by interim totals, which may lack some workers
	Unguarded   bool               // the run was cancelled because its aborting thresholds could not be checked

	// What only the client knows, for results.json.
	Started    time.Time
	Windtunnel string // the client's version
	Plan       []results.Plan
	WarmUp     time.Duration
	Course     *series.Recorder

	// Highest is what a search for the highest rate has found; nil without a search. The other fields then describe
	// the search's best step.
	Highest *results.HighestRate

	limitsErrors bool // a threshold limits the errors of the whole job; set by Judge
	cut          cut  // zero unless Result has only the measured requests: see measuredPart
}
