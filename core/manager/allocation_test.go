package manager

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
)

// withLoad returns a manager of two workers with two cores each, and a job with one single-core workflow for each
// argument. The argument is the number of cores that the workflow holds. The workflows alternate between the workers.
func withLoad(cores ...uint32) (*Manager, *job) {
	m := &Manager{members: members{{name: "a", cores: 2, health: live}, {name: "b", cores: 2, health: live}}}
	j := &job{}
	for i, n := range cores {
		x := m.members[i%2]
		s := &share{job: j, workflow: protocol.WorkflowSpec{Cores: 1}}
		s.attempts = []*attempt{{share: s, holdsCores: true, shard: protocol.Shard{Worker: x.name, Cores: n}}}
		x.held += n
		j.shares = append(j.shares, s)
	}
	return m, j
}

func TestWorkflowsOfOneJobShareCores(t *testing.T) {
	with := func(cores uint32) *protocol.WorkflowSpec { return &protocol.WorkflowSpec{Cores: cores} }
	one, two, three := with(1), with(2), with(3)
	for _, c := range []struct {
		name  string
		held  []uint32               // the cores that the job's running workflows hold; see withLoad
		w     *protocol.WorkflowSpec // the new workflow to place
		cores []uint32               // the cores of each of its shards; 0: the shard shares the job's cores
	}{
		// A single-core workflow takes a free core, or else shares. It gives its core up to a larger workflow.
		{"it takes a free core", []uint32{1, 1, 1}, one, []uint32{1}},
		{"it shares if no core is free", []uint32{1, 1, 1, 1}, one, []uint32{0}},
		{"single-core workflows give up their cores", []uint32{1, 1, 1, 1}, three, []uint32{2, 1}},
		{"free cores are taken first", []uint32{1, 1}, two, []uint32{1, 1}},
	} {
		m, j := withLoad(c.held...)
		var cores []uint32
		for _, shard := range m.place(j, c.w, 0) {
			cores = append(cores, shard.Cores)
		}
		require.Equal(t, c.cores, cores, c.name)
	}
	m, _ := withLoad(1, 1, 1, 1)
	require.Nil(t, m.place(nil, one, 0), "cores of other jobs are not shared")
	require.Nil(t, m.place(&job{}, three, 0))
}
