package gate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

func TestTheNewestJobsAreListedFirst(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			list, err := call[protocol.JobList](s, protocol.MethodList, &protocol.ListRequest{})
			require.NoError(r, err)
			require.Empty(r, list.Jobs)
			var submitted []string
			for _, name := range []string{"a", "b", "c"} {
				job := s.submit(name, func(spec *protocol.JobSpec) { spec.Name = name })
				submitted = append(submitted, job.Job)
				s.sleep(time.Second)
			}
			list, err = call[protocol.JobList](s, protocol.MethodList, &protocol.ListRequest{Limit: 2})
			require.NoError(r, err)
			require.EqualValues(r, 1, list.Omitted)
			require.Len(r, list.Jobs, 2)
			for i, name := range []string{"c", "b"} {
				j := list.Jobs[i]
				require.Equal(r, []string{submitted[2-i], name}, []string{j.Job, j.Name})
				require.GreaterOrEqual(r, j.Age, time.Duration(i+1)*time.Second)
				require.False(r, j.State.Terminal())
			}
		})
	})
}
