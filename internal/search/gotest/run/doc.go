// Package run runs one Go test under one schedule.
//
//	Test      the settings that all runs of a test share, with the limits in its Profile
//	Options   the settings of a single run
//	Planned   a run of a search, with the plan that repeats it
//	Result    what the process has done, with its verdict
//	Baseline  what the runs without delays show: whether the test can be searched, and with which limits
//
// The package makes the control runs of a failure, and account.Judge decides what they mean.
//
// Test.Scenario offers a test to package explore, for a search, a replay or shrinking. The package keeps no state
// between runs, apart from the run servers of a search.
//
//simvet:outside it runs programs
package run
