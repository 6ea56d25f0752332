package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// searchWorkloads returns the output of a search, and the keys of the failures and the number of runs of each test.
func searchWorkloads(t *testing.T, flags ...string) (out string, failures map[string]string, runs map[string]int) {
	t.Helper()
	inClusterModule(t)
	args := []string{"test", "./workloads", "--json", "--seed", "1", "--for", "20m", "--shrink", "0"}
	_, out = testCommandLine(t, append(args, flags...)...)
	failures, runs = map[string]string{}, map[string]int{}
	for text := range strings.Lines(out) {
		var line struct {
			Type, Test, Key string
			Runs            int
		}
		if json.Unmarshal([]byte(text), &line) != nil {
			continue // a message for people
		}
		switch line.Type {
		case "failure":
			failures[line.Test] += line.Key + "\n" // Each test has its own report.
		case "test":
			runs[line.Test] = line.Runs
		}
	}
	return out, failures, runs
}

// The built-in workloads, such as a set, a counter and a queue, pass with correct servers and fail with faulty servers.
func TestClustersHaveBuiltInWorkloads(t *testing.T) {
	need.Nightly(t)
	out, failures, runs := searchWorkloads(t, "--skip", "^Test(FirstStart|Recovery|Ends|Errors)", "--seeds", "8")
	for _, name := range []string{
		"Set", "Counter", "Queue", "EventualSet", "EventualCounter", "Histories", "ExitAtFirstStart",
	} {
		require.Equal(t, 8, runs["TestCorrect"+name], "%s\n%s", name, out)
		require.Empty(t, failures["TestCorrect"+name], "%s\n%s", name, out)
	}
	for _, name := range []string{"Set", "EventualSet", "Counter", "Queue", "BehindTheHead"} {
		require.Contains(t, failures["TestLost"+name], "no acknowledged write is lost", "%s\n%s", name, out)
	}
	for _, name := range []string{"Set", "Counter", "Queue"} {
		require.Contains(t, failures["TestTwice"+name], "no write takes effect twice", "%s\n%s", name, out)
	}
	for name, key := range map[string]string{
		"TestNoIncrement":        "a write succeeds before the faults",
		"TestNoWriteAfterFaults": "a write succeeds after the faults",
		"TestNoDelivery":         "a dequeue returns an element",
		"TestNoResponse":         "it is linearizable: nothing was checked",
		"TestNoRecord":           "the empty store fails",
	} {
		require.Contains(t, failures[name], key, "%s\n%s", name, out)
	}
	require.Contains(t, out, "node a has ended by itself, exit code 4")
}

func TestClustersWorkloadsCheckTheRecoveryOfEachServer(t *testing.T) {
	need.Nightly(t)
	out, failures, runs := searchWorkloads(t, "--run", "^TestRecovery", "--seeds", "1")
	for _, name := range []string{"Set", "Counter", "Queue", "Register"} {
		require.Contains(t, failures["TestRecoveryStuck"+name], "a write succeeds after the faults",
			"no kind of fault hides a stuck %s\n%s", name, out)
	}
	for name, key := range map[string]string{
		"MustNotLeave": "every server recovers", "MustNotDiverge": "the replicas agree",
		"Frozen": "every replica catches up", "NoLeader": "a write succeeds after the faults",
		"ReplicaStuckUntilPowerCut": "the replicas agree", "ReplicaCountsTwice": "the replicas agree",
	} {
		require.Contains(t, failures["TestRecovery"+name], key, "%s\n%s", name, out)
	}
	for _, name := range []string{
		"ReadOnly", "ReadOnlyThenCut", "Slow", "MayLeave", "MayDiverge", "Uncompared", "LateReplica",
	} {
		require.NotZero(t, runs["TestRecovery"+name], "%s\n%s", name, out)
		require.Empty(t, failures["TestRecovery"+name], "%s\n%s", name, out)
	}
	require.Contains(t, out, "recovery in TestRecoveryMayLeave, where in some runs server b serves no read or write")
	require.Contains(t, out, "recovery in TestRecoveryMayDiverge, where in some runs the replicas differ")
	require.NotContains(t, out, "server a serves no")
	require.Contains(t, out, "faults in TestRecoverySlow, whose workload injects none")
	require.NotContains(t, out, "faults in TestRecoveryReadOnly")
	require.Contains(t, out, "the replicas in TestRecoveryUncompared, whose own states were not compared")
	require.Contains(t, out, "folders in TestRecoveryUncompared, where no run has a strict disk")
	require.NotContains(t, out, "in TestRecoveryLateReplica,")
	require.NotContains(t, out, "the replicas in TestRecoveryReadOnly", "it has one server")
}

func TestClustersFailWritesOpensAndRenames(t *testing.T) {
	need.Nightly(t)
	out, failures, runs := searchWorkloads(t, "--run", "^TestErrors", "--seeds", "40")
	for _, name := range []string{"Retried", "AllowedPanic"} {
		require.Equal(t, 40, runs["TestErrors"+name], "%s\n%s", name, out)
		require.Empty(t, failures["TestErrors"+name], "%s\n%s", name, out)
	}
	for _, name := range []string{"Open", "Write", "Rename"} {
		require.Contains(t, failures["TestErrorsIgnored"+name], "the store loses data", "%s\n%s", name, out)
		require.Contains(t, out, strings.ToLower(name)+" fails with EIO")
	}
	for _, name := range []string{
		"Panic", "RuntimeError", "PanicOfTheNextProcess", "OfFailingDisksInOpen", "OfFailingDisksInRename",
	} {
		require.NotEmpty(t, failures["TestErrors"+name], "%s\n%s", name, out)
	}
	require.Contains(t, out, "panic: the state is empty")
	require.Contains(t, out, "if it should panic then, call AllowPanicsAfterDiskErrors")
	require.Regexp(t, `the panic .{2}sync new: input/output error.{2} after a disk error.*allowed, at main.go:\d+`, out)
}

// Workloads inject faults while a server starts for the first time, too.
func TestClustersWorkloadsDisturbTheFirstStart(t *testing.T) {
	need.Full(t)
	inClusterModule(t)
	code, out := testCommandLine(t, "test", "./workloads", "--run", "^TestFirstStart$", "--seed", "1", "--seeds", "120",
		"--for", "20m", "--shrink", "0")
	require.Equal(t, exitcode.Failed, code, out)
	require.Contains(t, out, "no acknowledged write is lost")
}

// A server that writes its identity file in place at its first start fails if it crashes meanwhile. It passes if it
// renames the file into place, or is only paused.
func TestClustersWorkloadsCrashWithinTheFirstStart(t *testing.T) {
	need.Nightly(t)
	inClusterModule(t)
	code, out := testCommandLine(t, "test", "./workloads", "--run", "^TestFirstStart.", "--seed", "1", "--seeds", "30",
		"--for", "20m", "--shrink", "0")
	require.Equal(t, exitcode.Failed, code, out)
	require.Equal(t, 1, strings.Count(out, "--- FAIL"), out)
	require.Regexp(t, `(?s)--- FAIL: \S+TestFirstStartInPlace.*killed in its first start, after.*os.WriteFile`, out)
	require.NotRegexp(t, "(?s)--- FAIL.*(Renames|OnlyPauses)", out)
}
