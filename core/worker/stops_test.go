package worker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/sim/check"
)

func TestAWorkerObeysOnlyCancellationsThatApplyToItsJob(t *testing.T) {
	playWithoutDelays(t, func(*Config) {}, func(r *check.Run, s *stage) {
		run := s.request(time.Minute)
		run.Owner = &stops.Owner{Client: "ann"}
		s.callRun(run)
		// Only the cancellation by ann, who owns the job, ends the load.
		for ends, client := range []string{"bob", "ann"} {
			orders := &stops.List{Orders: []stops.Order{{Job: "j", By: stops.Owner{Client: client}}}}
			_ = s.call(stops.WorkerMethod, orders) // it is one way, and gets no response
			s.sleep(3 * time.Second)
			require.Len(r, s.endFacts, ends, client) // s.endFacts has the attempts whose load has ended
		}
	})
}
