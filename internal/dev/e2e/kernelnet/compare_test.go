package kernelnet

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// realRun is the result of running a schedule of messages and faults over the TCP of a real kernel.
type realRun struct {
	Schedule
	Logs        [2]Log
	RouterDelay time.Duration // the longest time by which the router was late
}

// jitter returns the uncertainty of the run's times: the longest delay that it has measured, plus a tick of the kernel.
func (r realRun) jitter() time.Duration {
	const tick = 4 * time.Millisecond
	return max(r.RouterDelay, r.Logs[Client].Delay, r.Logs[Server].Delay) + tick
}

// A model runs a schedule in a simulator.
type model struct {
	name    string
	maxRuns int
	run     func(s Schedule, seed uint64) [2]Log
	// seedPredictor, if set, is a cheaper model that predicts which seeds are worth a run. Its results do not count as
	// explanations of a real run.
	seedPredictor *model
}

// steadySeeds is the number of seeds under which each side keeps its TCP estimates, such as its retransmission timeout,
// constant. These seeds mean the same in both simulators, although the two make different numbers of choices.
const steadySeeds = 1000

// steadyChooser makes seeded choices. Under a seed below steadySeeds, it gives the same answer each time that a side
// asks about its TCP timers.
type steadyChooser struct {
	choice.Chooser
	seed uint64
}

func chooserOf(seed uint64) choice.Chooser { return steadyChooser{choice.NewSeeded(seed), seed} }

func (c steadyChooser) Choose(q choice.Choice) int {
	label, n := q.Stream.Label(), uint64(q.Alternatives)
	if c.seed >= steadySeeds || !strings.HasSuffix(label, "/timer") {
		return c.Chooser.Choose(q)
	}
	return int(choice.Mix(choice.HashString(c.seed, label[:1]), n) % n)
}

// fateOf returns what has become of a side's message number n, and when it arrived, if it did.
func fateOf(logs [2]Log, from Side, n int) (Fate, time.Duration) {
	if at, ok := logs[from.Other()].Arrived[n]; ok {
		return Arrived, at
	}
	if slices.Contains(logs[from].Refused, n) {
		return Refused, 0
	}
	return Lost, 0
}

type message struct {
	from Side
	n    int
}

// observation is a real message, with the times of the simulated runs in which it has had the same fate.
type observation struct {
	message
	fate      Fate
	at        time.Duration
	simulated []time.Duration
	bounded   bounds
}

// bounds has two bits: whether some simulated time was at most the real time, and whether some was at least the real
// time.
type bounds uint8

const below, above bounds = 1, 2

// boundsBy returns the bounds that one simulated run gives the observation. An observation is explained once it has
// both bounds.
func (o *observation) boundsBy(logs [2]Log, jitter time.Duration) (b bounds) {
	fate, at := fateOf(logs, o.from, o.n)
	if fate == o.fate && at <= o.at+jitter {
		b |= below
	}
	if fate == o.fate && at >= o.at-jitter {
		b |= above
	}
	return b
}

func (o *observation) String() string {
	text := fmt.Sprintf("message %d of the %v %s", o.n, o.from, o.fate)
	if len(o.simulated) == 0 {
		return text + ", but in no simulated run"
	}
	return fmt.Sprintf("%s at %v, but simulated at %v to %v", text, o.at.Round(time.Millisecond),
		slices.Min(o.simulated).Round(time.Millisecond), slices.Max(o.simulated).Round(time.Millisecond))
}

// unexplained runs the model until it has produced all that a real run has seen. It returns the observations that the
// model has not produced. For each run, Vary shifts the schedule's moments by a real run's timing noise.
func (m model) unexplained(r realRun) (left []*observation) {
	for from := range Side(2) {
		for n := range r.Messages[from] {
			fate, at := fateOf(r.Logs, from, n)
			left = append(left, &observation{message: message{from, n}, fate: fate, at: at})
		}
	}
	var predictions []*[2]Log // by seed; nil once the seed has been run
	for i := 0; i < m.maxRuns && len(left) > 0; i++ {
		seed := uint64(i)
		if m.seedPredictor != nil {
			for more := 30; more > 0 && len(predictions) < steadySeeds; more-- {
				next := uint64(len(predictions))
				predictions = append(predictions, new(m.seedPredictor.run(r.Vary(next, r.jitter()), next)))
			}
			seed = mostPromising(predictions, left, r.jitter())
			predictions[seed] = nil
		}
		logs := m.run(r.Vary(seed, r.jitter()), seed)
		left = slices.DeleteFunc(left, func(o *observation) bool {
			if fate, at := fateOf(logs, o.from, o.n); fate == o.fate {
				o.simulated = append(o.simulated, at)
			}
			o.bounded |= o.boundsBy(logs, r.jitter())
			return o.bounded == below|above
		})
	}
	return left
}

// mostPromising returns the seed whose prediction supplies the most bounds that the observations in left still lack.
func mostPromising(predictions []*[2]Log, left []*observation, jitter time.Duration) (best uint64) {
	most := -1
	for seed, logs := range predictions {
		if logs == nil {
			continue
		}
		gain := 0
		for _, o := range left {
			gain += bits.OnesCount8(uint8(o.boundsBy(*logs, jitter) &^ o.bounded))
		}
		if gain > most {
			best, most = uint64(seed), gain
		}
	}
	return best
}

func TestOnlyWhatAModelProducesIsExplained(t *testing.T) {
	arrival := func(at time.Duration) [2]Log { return [2]Log{Server: {Arrived: map[int]time.Duration{0: at}}} }
	m := model{maxRuns: 2, run: func(_ Schedule, seed uint64) [2]Log { return arrival(2 * time.Second << seed) }}
	for want, logs := range map[string][2]Log{
		"[]": arrival(3 * time.Second),
		"[message 0 of the client arrives at 1.99s, but simulated at 2s to 4s]": arrival(1990 * time.Millisecond),
		"[message 0 of the client arrives at 4.01s, but simulated at 2s to 4s]": arrival(4010 * time.Millisecond),
		"[message 0 of the client is refused, but in no simulated run]":         {Client: {Refused: []int{0}}},
		"[message 0 of the client is lost, but in no simulated run]":            {},
	} {
		r := realRun{Schedule: Schedule{Messages: [2]int{Client: 1}}, Logs: logs}
		require.Equal(t, want, fmt.Sprint(m.unexplained(r)))
	}
}
