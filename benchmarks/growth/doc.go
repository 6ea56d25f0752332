// Package growth times each feature at its usual size and at ten times that, and names each cost that grows more than
// eighteen times. It has only tests, which need Linux. ../costs.md explains the table that they print.
//
//	WINDTUNNEL_EFFORT=full go test -v ./growth                             every row
//	WINDTUNNEL_EFFORT=full go test -v ./growth -run 'TestGrowth/run/rows'  one row
//
// A row runs what users run, in processes of its own: the command, or a test in testdata that calls the library.
package growth
