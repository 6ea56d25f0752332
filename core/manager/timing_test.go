package manager

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

func TestANewManagerBelievesItsWorkersRatherThanARestartedGate(t *testing.T) {
	for _, isMeasured := range []bool{false, true} {
		playExact(t, stage{adopt: []string{"j"}}, func(r *check.Run, s *stage) {
			s.sleep(time.Second)
			adoption, ofGate := s.adoption(), stats.At(s.env.Wall()).Add(time.Hour)
			adoption.Clock = jobclock.Reading{
				Stamp: s.beatIn.Stamp, Earliest: ofGate, Latest: ofGate, Measured: isMeasured,
			}
			s.adoptNow(adoption)
			want := stats.At(s.env.Wall())
			s.notify(protocol.MethodReport, &protocol.Report{
				Worker: "w", Incarnation: 1, Entries: []stats.Entry{{Stream: streamOf("j"), N: 1}},
				Times: []jobclock.JobTime{{Job: "j", Earliest: want}},
			})
			s.sleep(time.Second)
			if isMeasured {
				want = ofGate
			}
			require.Less(r, s.relays[0].Times[0].Earliest.Sub(want).Abs(), jobclock.MaxReadingError)
		})
	}
}
