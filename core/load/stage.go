package load

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// MaxStages bounds the stages of a plan. Every worker's part of a plan carries all stages, and all parts of a
// datacenter have to fit into one message.
const MaxStages = 100

// Stage is a part of a plan in which the rate changes linearly from From to To. Both are numbers of arrivals per
// Plan.Rate.Per. Equal values give a constant rate; if both are 0, the stage is a pause.
type Stage struct {
	From, To uint64
	For      time.Duration // over 0
}

// Fields implements wire.Message.
func (s *Stage) Fields(c *wire.Coder) {
	c.Uint64(1, &s.From)
	c.Uint64(2, &s.To)
	c.Duration(3, &s.For)
}

// WithStages returns a plan with these stages. Their From and To count the arrivals in each interval of the length per.
func WithStages(per time.Duration, stages ...Stage) Plan {
	p := Plan{Rate: Rate{Per: per}, Stages: stages}
	for _, s := range stages {
		p.Duration += s.For
	}
	return p
}

// validateStages checks the stages of a plan that has some.
func (p Plan) validateStages() error {
	if len(p.Stages) > MaxStages {
		return invalid("stages", len(p.Stages), "at most 100")
	}
	if p.Rate.Count != 0 {
		return invalid("rate.count", p.Rate.Count, "0 with stages, which have their own")
	}
	if err := (Rate{Count: 1, Per: p.Rate.Per}).validate(); err != nil {
		return err
	}
	for i, s := range p.Stages {
		if highest := max(s.From, s.To); highest > p.Rate.maxCount() {
			return invalid(fmt.Sprintf("stages[%d]", i), Rate{Count: highest, Per: p.Rate.Per}, "at most 10000000/s")
		}
	}
	if p.peakRate() == 0 {
		return invalid("stages", "0", "a rate over 0 in at least one stage")
	}
	return p.validateTimes("stages")
}

// validateTimes checks how long the stages take. key is what a job file calls them.
func (p Plan) validateTimes(key string) error {
	sum := time.Duration(0)
	for i, s := range p.Stages {
		if s.For <= 0 || s.For > MaxDuration {
			return invalid(fmt.Sprintf("%s[%d]", key, i), s.For, "over 0, at most 720h")
		}
		sum += s.For
	}
	if sum != p.Duration {
		return invalid("duration", p.Duration, "the sum of the stages, "+sum.String())
	}
	return nil
}
