//go:build race && linux

package manager

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// playWithDetector runs a script that sends two requests at once, in many schedules and with the race detector. set
// configures the stage, which is a manager with a fake gate and a fake worker.
func playWithDetector(t *testing.T, set stage, script func(s *stage)) {
	set.world = sim.Config{DataRaces: true, IgnoreRules: true, IsTestCode: func(file string) bool {
		return strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/roletest/")
	}}
	simtest.CheckWith(t, simtest.Options{Seeds: 80}, func(r *check.Run) {
		new(set).play(r, func(s *stage) {
			script(s)
			s.sleep(time.Second)
			require.NotEmpty(r, s.runs) // the requests to run an attempt that the worker has received
		})
	})
}

// A second dispatch needs the core of an attempt that is just starting.
func TestYieldingTheCoreOfAStartingAttemptHasNoDataRaces(t *testing.T) {
	playWithDetector(t, stage{}, func(s *stage) {
		s.dispatchAs("wf", 1)
		s.env.Go("open", func() {
			require.NoError(s.run, s.send(protocol.MethodOpen, &protocol.Open{
				Job: "j", Token: 5, GateBoot: 3, Workflow: "wf",
				Attempts: []protocol.Attempt{{Attempt: 1, Worker: "w", Incarnation: 1}},
			}))
		})
		s.dispatchAs("large", 2)
	})
}

// The gate hands a job to a new manager in two Adopt messages, which arrive concurrently.
func TestAnAdoptionInPartsHasNoDataRaces(t *testing.T) {
	playWithDetector(t, stage{adopt: []string{"j"}}, func(s *stage) {
		part := s.adoption()
		part.More = true
		s.env.Go("part", func() { s.adoptNow(part) })
		s.adoptNow(s.adoption())
	})
}
