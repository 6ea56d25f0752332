package load

import (
	"math"
	"time"

	"github.com/windtunnel/windtunnel/core/load/generate"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/base/strictmath"
)

// Spread makes the pauses of users random. The zero value keeps them constant.
type Spread struct {
	// Width is the maximum distance of a uniformly distributed pause from the mean. If Normal is set, Width is the
	// standard deviation of a normal distribution, which is limited to the range from 0 to mean + 3*Width.
	Width  time.Duration
	Normal bool
}

// maxDeviations is how many standard deviations a pause may be longer than the mean.
const maxDeviations = 3

// Fields implements wire.Message.
func (s *Spread) Fields(c *wire.Coder) {
	c.Duration(1, &s.Width)
	c.Bool(2, &s.Normal)
}

// Max returns the longest pause with this mean.
func (s Spread) Max(mean time.Duration) time.Duration {
	if s.Normal {
		return mean + maxDeviations*s.Width
	}
	return mean + s.Width
}

// Pause returns a random pause with this mean.
func (s Spread) Pause(mean time.Duration, random *generate.Iteration) time.Duration {
	if s.Width == 0 {
		return mean
	}
	deviation := 2*random.Fraction() - 1
	if s.Normal { // Box-Muller
		radius := math.Sqrt(-2 * strictmath.Log(1-random.Fraction()))
		angle := float64(2 * math.Pi * random.Fraction())
		deviation = float64(radius * strictmath.Cos(angle))
	}
	return min(max(mean+time.Duration(deviation*float64(s.Width)), 0), s.Max(mean))
}

// validate checks that the pauses with this mean are between 0 and longest. The caller has checked the mean itself.
func (s Spread) validate(field string, mean, longest time.Duration) error {
	switch {
	case s.Width < 0 || s.Width > longest || s.Max(mean) > longest:
		return invalid(field, s.Max(mean), "at most "+longest.String()+" for the longest one")
	case !s.Normal && s.Width > mean:
		return invalid(field, mean-s.Width, "at least 0 for the shortest one")
	}
	return nil
}
