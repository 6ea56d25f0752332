package jobfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

func TestValuesAreReadAsPeopleTypeThem(t *testing.T) {
	const half = time.Second / 2
	for _, c := range []struct {
		to    any
		texts []string
		want  any
	}{
		{new(load.Rate), []string{
			"400/s", "400 / s", "400/sec", "400 / second", "400rps", "400 RPS", "400 req/s", "400 requests per second",
			"400/1s", "4_00/s", "400/S", "400.0/s",
		}, load.PerSecond(400)},
		{new(load.Rate), []string{"5/m", "5 / min", "5/1m", "5rpm", "5 per minute"},
			load.Rate{Count: 5, Per: time.Minute}},
		{new(load.Rate), []string{"1/250ms", "1 / 250 ms"}, load.Rate{Count: 1, Per: 250 * time.Millisecond}},
		{new(load.Rate), []string{"1/1m30s", "1/+90s", "1 / 1 min 30 s"}, load.Rate{Count: 1, Per: 90 * time.Second}},
		{new(load.Rate), []string{"0.5/s", "1/2s", ".5/s", "0.50 per second"},
			load.Rate{Count: 1, Per: 2 * time.Second}},
		{new(load.Rate), []string{"12.5/s"}, load.Rate{Count: 25, Per: 2 * time.Second}},
		{new(load.Rate), []string{"0.125/s"}, load.Rate{Count: 1, Per: 8 * time.Second}},
		{new(time.Duration), []string{
			"90s", "+90s", "90.s", "1m30s", "1m 30s", "1 min 30 sec", "1.5m", "90 seconds",
			"90S", "1 Minute 30 Seconds",
		}, 90 * time.Second},
		{new(time.Duration), []string{"500ms", "0.5s", ".5 s", "500 msec"}, half},
		{new(time.Duration), []string{"2d", "48h", "2 days", "1 day 24 hours"}, 48 * time.Hour},
		{new(time.Duration), []string{"0", "0s"}, time.Duration(0)},
		{new(float64), []string{"1%", "1 %", "1.0%", "01%"}, 0.01},
		{new(float64), []string{"0.5%", "0,5 %", ".5%"}, 0.005},
		{new(bool), []string{"true", "True", "yes", "on", "YES"}, true},
		{new(bool), []string{"false", "No", "off"}, false},
		{new(uint32), []string{"1000", "1_000", "01000", "1000.0"}, uint32(1000)},
		{new(method), []string{"GET", "get", "Get", " get "}, method("GET")},
		{new(method), []string{"purge"}, method("purge")},
		{new(protocol.LostPolicy), []string{"degrade", "Degrade"}, protocol.LostDegrade},
	} {
		for _, text := range c.texts {
			assert.NoError(t, setText(c.to, text), text)
			assert.Equal(t, c.want, valueOf(c.to), text)
		}
	}
}

func valueOf(to any) any {
	switch to := to.(type) {
	case *load.Rate:
		return *to
	case *time.Duration:
		return *to
	case *float64:
		return *to
	case *bool:
		return *to
	case *uint32:
		return *to
	case *method:
		return *to
	case *protocol.LostPolicy:
		return *to
	}
	return nil
}

// Ambiguous and invalid values are refused, not guessed.
func TestUnclearValuesSayWhatToWrite(t *testing.T) {
	const rate = "must be a number of requests in a time, like 400/s, 5/m or 1/250ms"
	const duration = "must be a time with its unit, like 250ms, 10s or 1m30s"
	for _, c := range []struct {
		to         any
		text, want string
	}{
		{new(load.Rate), "400", "has no time: write 400/s"},
		{new(load.Rate), "1,000/s", "must be a number without separators of thousands, like 1000/s"},
		{new(load.Rate), "1 000/s", "must be a number without separators of thousands, like 1000/s"},
		{new(load.Rate), "1.000/s", "must be a number without separators of thousands, like 1000/s"},
		{new(load.Rate), "400/", rate}, {new(load.Rate), "/s", rate}, {new(load.Rate), "fast", rate},
		{new(load.Rate), "1/x", duration},
		{new(load.Rate), "99999999999999999999/s", "is beyond any rate that is allowed"},
		{new(time.Duration), "10", "has no unit: write 10s, 10m or 10ms"},
		{new(time.Duration), "1,5s", duration}, {new(time.Duration), "-1s", duration},
		{new(time.Duration), "00:01:30", duration}, {new(time.Duration), "1 fortnight", duration},
		{new(time.Duration), "999999999d", "is longer than any time that is allowed"},
		{new(float64), "0.5", "has no percent sign: write 0.5% or 50%"},
		{new(float64), "50", "has no percent sign: write 50%"},
		{new(float64), "101%", "must be 0% to 100%"},
		{new(uint32), "2.5", "must be a whole number, like 2"},
		{new(uint32), "5000000000", "must be a whole number, like 2"},
	} {
		require.EqualError(t, setText(c.to, c.text), c.want, c.text)
	}
}
