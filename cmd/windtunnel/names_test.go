package main

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOneOfTwoWorkersWithOneNameEndsAndSaysWhatToDo(t *testing.T) {
	t.Parallel()
	gate := start(t, "gate", "--listen", "127.0.0.1:0")
	manager := start(t, "manager", "--datacenter", "dc-a", "--listen", "127.0.0.1:0", "--gate", gate.address)
	ended := make(chan string, 2)
	for range 2 {
		worker, problems := command(t, "worker", "--name", "a1", "--manager", manager.address), bytes.Buffer{}
		worker.Stderr = &problems
		require.NoError(t, worker.Start())
		t.Cleanup(func() { _ = worker.Process.Kill() }) // fails if it has ended, which does not matter
		go func() {
			_ = worker.Wait()
			ended <- problems.String()
		}()
	}
	require.Contains(t, <-ended, "another worker of the name has registered: give each a --name of its own")
}
