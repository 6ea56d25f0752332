package job

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// An adoption is the message by which a gate gives a running job to a new manager.
func TestAnAdoptionIsSplitIntoMessagesThatFit(t *testing.T) {
	share := func(name string) protocol.AdoptedShare {
		target := load.Target{Body: make([]byte, 1000)}
		return protocol.AdoptedShare{Workflow: protocol.WorkflowSpec{Name: name, Target: target}}
	}
	adopt := protocol.Adopt{Job: "j", Token: 7}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		adopt.Shares = append(adopt.Shares, share(name))
	}
	for _, test := range []struct {
		limit int
		want  []string // the shares of each message
	}{
		{1 << 20, []string{"abcde"}},
		{2500, []string{"ab", "cd", "e"}},
		{0, []string{"a", "b", "c", "d", "e"}},
	} {
		var got []string
		parts := splitAdoption(adopt, test.limit)
		for i, part := range parts {
			require.Equal(t, uint64(7), part.Token)
			require.Equal(t, i < len(parts)-1, part.More)
			names := ""
			for _, s := range part.Shares {
				names += s.Workflow.Name
			}
			got = append(got, names)
		}
		require.Equal(t, test.want, got)
	}
	require.Len(t, splitAdoption(protocol.Adopt{Job: "j"}, 0), 1, "the manager waits for a job without shares, too")
}
