// Package outcome presents the progress and the result of a job: as text, as JSON, and as an exit code.
//
//	Judge      compares a result with the job's thresholds
//	Ending     everything known about a job that has ended
//	  Summary    the result as text
//	  JSON       results.json
//	  ExitCode   the exit code; ExitCodes lists them all
//	Status     the state of a running job as text; StatusJSON as JSON
//	State, Workflow, Problems    parts of it, for the progress lines of a running job
//
// The package has no side effects and counts nothing itself: stats.Reconciliation determines whether the counts of
// a result add up.
package outcome
