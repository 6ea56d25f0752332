// Package search is the engine of `windtunnel test`. It takes ordinary Go tests through these steps:
//
//	build.go     compile the tests with the runtime overlay
//	list.go      find the tests that the flags select
//	replay.go    replay the failure files that earlier searches have kept
//	examine.go   run each test without delays, to see whether it repeats
//	excluded.go  say why a test cannot be searched
//	search.go    run the tests under many schedules, and account for each of them
//	report.go    shrink each failure, write its files, and confirm it with plain go test
//	record.go    keep counts and failures in the folder of a shard
//	stale.go     record the failures whose tests are removed or skipped
//
// For a single test, again.go searches with the settings of its failure file.
//
// Package run runs a single test, and package explain explains a failure. Package findings handles failure files.
//
//simvet:outside it builds and runs programs
package search
