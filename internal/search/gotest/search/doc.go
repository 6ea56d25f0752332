// Package search is the engine of `windtunnel test` and `windtunnel races`. An Engine takes the tests of a Suite
// through these parts:
//
//	Build      compiles the tests with the runtime overlay, and prepares their servers
//	roster     lists the tests, and accounts for each: how much it was searched, or why it was not
//	plainStep  runs each package once as go test -race does, and at the end adds what the simulation has not found
//	replayer   replays the failure files that earlier searches have kept
//	scheduler  runs each test without delays, and then under many schedules in a Campaign
//	splitter   adds the subtests of suites as tests of their own, and checks their failures within the suite
//	reducer    shrinks each failure, writes its files, and confirms it with plain go test
//	recorder   keeps the findings in the folder of a shard
//
// Package run runs a single test, and package explain explains a failure. Package findings handles failure files.
//
//simvet:outside it builds and runs programs
package search
