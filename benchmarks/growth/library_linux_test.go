package growth

import (
	"fmt"

	"github.com/stretchr/testify/require"
)

func libraryRows() []row {
	return []row{
		{"sim/tasks", 5000, library("Tasks")},
		{"sim/workloads", 5000, library("Workloads")},
		{"sim/steps", 50_000, library("Steps")},
		{"sim/events", 20_000, library("KeptEvents")},
		{"sim/timeouts", 10_000, library("Timeouts")},
		{"sim/waiters", 1000, library("LockWaiters")},
		{"sim/nodes", 300, library("Nodes")},
		{"sim/clients", 300, library("Clients")},
		{"sim/nodes-with-faults", 100, library("NodesWithFaults")},
		{"sim/messages", 10_000, library("Messages")},
		{"sim/restarts", 1000, library("Restarts")},
		{"sim/files", 3000, library("Files")},
		{"sim/file-bytes", 8 << 20, library("FileBytes")},
		{"sim/overwrites", 2000, library("Overwrites")},
		{"sim/unsynced-writes", 2000, library("UnsyncedWrites")},
		{"simtest/runs", 500, library("Runs")},
		{"simtest/failing-steps", 1000, failingLibrary("Failure")},
		{"core/tasks", 5000, library("Group")},
		{"blocking/queue-waiters", 500, library("QueueWaiters")},
		{"blocking/lock-waiters", 3000, library("RWLockWaiters")},
		{"blocking/cond-waiters", 2000, library("CondWaiters")},
		{"blocking/cases", 5000, library("SelectCases")},
		{"wire/elements", 5000, library("Elements")},
		{"rpc/pending-calls", 400, library("PendingCalls")},
		{"rpchttp/requests", 500, library("HTTPRequests")},
		{"rpcgrpc/calls", 500, library("GRPCCalls")},
		{"transport/calls", 3000, library("RealCalls")},
		{"transport/nodes", 50, library("RealPeers")},
		{"check/register-operations", 10_000, library("Register")},
		{"check/repeated-values", 5000, library("RepeatedValues")},
		{"check/compare-and-sets", 5000, library("CompareAndSet")},
		{"check/keys", 3000, library("Keys")},
		{"check/queue-operations", 10_000, library("Queue")},
		{"check/queue-effects", 5000, library("QueueWithEffects")},
		{"check/set-operations", 5000, library("Set")},
		{"check/log-operations", 5000, library("Log")},
		{"check/lock-operations", 5000, library("Lock")},
		{"check/wrong-operations", 5000, library("WrongRead")},
	}
}

// library measures a test of testdata/library.
func library(test string) func(*sample) {
	return func(s *sample) { require.Contains(s, s.library(test).measure(0).output(), "--- PASS: Test"+test) }
}

func failingLibrary(test string) func(*sample) {
	return func(s *sample) { require.Contains(s, s.library(test).measure(1).output(), "the planted bug") }
}

func (s *sample) library(test string, args ...string) *process {
	return s.start(s.build(s.T, "library", "testdata/library", "test", "-c", "-vet=off"),
		append([]string{"-test.v", "-test.run=^Test" + test + "$", fmt.Sprint("-size=", s.n)}, args...)...)
}

// show measures how a browser loads a page of the sample's folder.
func (s *sample) show(page string) {
	s.library("Browser", "-page=file://"+s.path(page)).measure(0)
}
