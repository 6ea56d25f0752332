// Package deployed tests the program windtunnel as it is deployed, on the simulated machines of package sim/cluster.
//
// Gates, managers, workers and clients are the real binary with its default timeouts, on bbolt or beside real etcd
// servers. Time is virtual, so tests can expect exact request counts, and do not fail on a busy machine. The scenarios
// of package scenarios search the same roles much faster, but without TCP, TLS, files, flags, signals and exit codes.
//
// Most tests of one job are data: package plan reads them from testdata/plans, and package oracle judges their runs.
//
// Plain go test skips these tests. `.ci/run clusters` runs them, and CONTRIBUTING.md says how to run one.
package deployed
