// Package outcome presents the progress and the result of a job: as text, as JSON, and as an exit code.
//
//	Ending     everything known about a job that has ended
//	  Judge      compares the range of each figure with its threshold; uncertainty.go lists what widens a range
//	  Summary    the result as text
//	  JSON       results.json
//	  ExitCode   the exit code; VerdictLine gives its reason
//	Status     the state of a running job as text; StatusJSON as JSON
//	State, Workflow, Problems    parts of it, for the progress lines of a running job
//
// A rate per second takes its duration from the plans: see series.Span. Its range is unbounded unless its part has run
// whole, or has lost no more than the job tolerates.
//
// The package has no side effects and counts nothing itself: stats.Reconciliation determines whether the counts of
// a result add up.
package outcome
