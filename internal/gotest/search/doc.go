// Package search is the engine of `windtunnel test`. It takes ordinary Go tests through these steps:
//
//	build.go    compile the tests with the runtime overlay
//	replay.go   replay the failure files that earlier searches have kept
//	examine.go  run each test twice without delays, to see whether it repeats
//	search.go   run the tests under many schedules
//	report.go   shrink each failure, write its files, and confirm it with plain go test
//	record.go   keep counts and failures in the folder of a shard
//
// Package gotest runs and explains a single test. Package findings handles failure files and reports.
//
//simvet:outside it builds and runs programs
package search
