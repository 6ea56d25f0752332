package gate

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/queue"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

func TestAClientLeavesRoomForOthers(t *testing.T) {
	const plenty = 1000
	for name, c := range map[string]struct {
		active, kept int // the gate's limits: jobs that run or wait, and jobs that it keeps in all
		alone, two   int // how many jobs the gate accepts from a first client, and then from a second client
		refusal      string
	}{
		"jobs that run or wait": {active: 16, kept: plenty, alone: 12, two: 3, refusal: "has 12 of the 16 jobs"},
		"jobs that are kept":    {active: plenty, kept: 20, alone: 15, two: 4, refusal: "has 15 of the 20 jobs"},
		"room for only one job": {active: 1, kept: plenty, alone: 1, two: 0, refusal: "has 1 of the 1 jobs"},
	} {
		t.Run(name, func(t *testing.T) {
			withJobs(t, 0, func(r *check.Run, _ core.Env, g *term, _ []*driver) {
				g.config.ActiveJobs, g.config.Jobs = c.active, c.kept
				jobs, err := flood(r, g, "ann", 0)
				require.ErrorContains(r, err, c.refusal)
				require.Equal(r, c.alone, jobs)
				jobs, _ = flood(r, g, "ben", 0)
				require.Equal(r, c.two, jobs)
			})
		})
	}
}

func TestAClientLeavesMemoryForOthers(t *testing.T) {
	withJobs(t, 0, func(r *check.Run, _ core.Env, g *term, _ []*driver) {
		const size = 1 << 20 // the gate keeps 16 MiB: fifteen jobs
		ann, err := flood(r, g, "ann", size)
		require.ErrorContains(r, err, "the jobs of ann have ")
		ben, err := flood(r, g, "ben", size)
		require.ErrorIs(r, err, rpc.Busy)
		require.Equal(r, []int{12, 3}, []int{ann, ben})
	})
}

// flood submits jobs, each padded by size bytes, until a job is refused.
func flood(r *check.Run, g *term, owner string, size int) (accepted int, err error) {
	for {
		spec := goodJob()
		spec.Workflows[0].Target.Body = []byte(strings.Repeat("x", size))
		spec, err := g.config.completeSpec(spec)
		require.NoError(r, err)
		key := fmt.Sprint(owner, accepted)
		if _, _, err = g.accept(&protocol.Submit{Key: key, Spec: spec}, spec, owner); err != nil {
			var refused *rpc.RemoteError
			require.True(r, errors.As(err, &refused) && refused.Code == rpc.Busy)
			require.Equal(r, tryInterval, refused.RetryAfter)
			return accepted, err
		}
		accepted++
	}
}

func TestRetriesOfRefusedSubmissionsAreSpacedApart(t *testing.T) {
	tries, now := nextTries{}, core.Instant(time.Hour)
	for n := range 100 {
		require.Equal(t, time.Duration(n+1)*tryInterval, tries.next("ann", now))
	}
	require.Equal(t, maxTryDelay, tries.next("ann", now), "the wait is bounded")
	require.Equal(t, tryInterval, tries.next("ben", now), "each client has its own retry times")
	require.Equal(t, tryInterval, tries.next("ann", now.Add(time.Minute)))
	for n := range 2 * queue.MaxGroups {
		tries.next(fmt.Sprint(n), now)
	}
	require.LessOrEqual(t, len(tries), queue.MaxGroups)
}

// Clients belong to groups, which take turns in the queue. If a failover reset their order, the group with the most
// jobs in the queue would go first after every failover.
func TestTheQueueOrderOfGroupsSurvivesAFailover(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, nil, func(s *stage) {
			submit := func(owner, key string) string {
				g, spec := s.underTest.term.Load(), goodJob()
				spec.Datacenters, spec.Workflows[0].Target.URL = []string{"dc"}, "http://"+key+"/"
				spec, _ = g.config.completeSpec(spec)
				d, _, err := g.accept(&protocol.Submit{Key: key, Spec: spec}, spec, owner)
				require.NoError(r, err)
				g.drive(d)
				s.sleep(time.Second)
				return d.ID
			}
			s.register(7) // the datacenter's manager registers with the gate
			submit("ann", "runs")
			s.gate.Crash()
			s.gate.Restart()
			s.sleep(time.Second)
			ann, ben := submit("ann", "earlier"), submit("ben", "later") // they wait for the manager
			s.dispatched = nil
			s.register(7)
			s.sleep(time.Second)
			require.Equal(r, []string{ben, ann}, []string{s.dispatched[0].Job, s.dispatched[1].Job})
		})
	})
}
