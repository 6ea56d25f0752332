package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// JOB=$(windtunnel run --detach) must capture only the id, whatever other messages the command prints.
func TestDetachPrintsOnlyTheIDOfTheJob(t *testing.T) {
	t.Parallel()
	gate := start(t, "gate", "--listen", "127.0.0.1:0", "--stop-within", "1s") // without workers: nothing is sent
	job := jobFile(t, "name: a\ntarget: http://127.0.0.1:1\ndatacenters: [dc]\n"+
		"workflows: [{name: a, rate: 1/s, duration: 1s}]\n")
	code, output, problems := windtunnel(t, "run", job, "--gate", gate.address, "--detach", "--web", "0")
	require.Zero(t, code, problems)
	require.Regexp(t, `^j\w+\n$`, output)
	require.Contains(t, problems, "http://127.0.0.1:", "the address of the page is for people")
}
