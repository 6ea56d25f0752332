package guest

import (
	"fmt"
	"os"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// askPostgres starts PostgreSQL under the given name, and returns a text that depends on the server's settings, its
// random numbers and the order in which its processes run.
func askPostgres(t *testing.T, program *Program, name string, cpu *int) (string, *Machine) {
	_, snapshot := Postgres(t, "")
	server := &Standalone{}
	server.machine = start(t, Config{
		Program: program, Args: []string{"-c", "cluster_name=" + name}, Now: shm.Epoch, Seed: 7, Send: server.receive,
		CPU: cpu,
	}, snapshot)
	results, err := logIn(t, server).Query("SELECT current_setting('cluster_name'), random(), pg_backend_pid(), now()")
	require.NoError(t, err)
	return fmt.Sprint(results[0].Values, server.machine.Trace()), server.machine
}

// A fork server is a process that has loaded a guest's program and stopped. It is forked for each start of the guest,
// which is faster than executing the program.
func TestAForkedServerRunsLikeAnExecutedServer(t *testing.T) {
	needServers(t)
	program, _ := Postgres(t, "")
	executed := *program
	executed.IgnoresProcessor = false // A program that may depend on its addresses or on cpuid gets no fork server.
	want, _ := askPostgres(t, &executed, "a", nil)
	for range 2 {
		got, _ := askPostgres(t, program, "a", nil)
		require.Equal(t, want, got)
	}

	latest := forkServers.all[len(forkServers.all)-1]
	require.NoError(t, latest.command.Process.Kill())
	got, _ := askPostgres(t, program, "a", nil)
	require.Equal(t, want, got, "a fork server that was killed is replaced")
}

func TestEachCommandHasAForkServerUpToALimit(t *testing.T) {
	needServers(t)
	program, _ := Postgres(t, "")
	var first *forkServer
	for i := range maxForkServers + 1 {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			got, _ := askPostgres(t, program, fmt.Sprint("name", i), nil)
			require.Contains(t, got, fmt.Sprint("[name", i, " "))
		})
		if i == 0 {
			first = forkServers.all[len(forkServers.all)-1]
		}
	}
	require.Len(t, forkServers.all, maxForkServers)
	require.ErrorIs(t, first.command.Process.Signal(unix.Signal(0)), os.ErrProcessDone)
}

func TestAllProcessesOfAGuestRunOnItsCPU(t *testing.T) {
	needServers(t)
	program, _ := Postgres(t, "")
	var allowed, want unix.CPUSet
	require.NoError(t, unix.SchedGetaffinity(0, &allowed))
	cpu := 0
	for !allowed.IsSet(cpu) {
		cpu++
	}
	want.Set(cpu)
	_, m := askPostgres(t, program, "a", &cpu)
	for _, task := range m.tasks() {
		if task.state != taskUnused {
			require.NoError(t, unix.SchedGetaffinity(int(task.pid), &allowed))
			require.Equal(t, want, allowed)
		}
	}
}
