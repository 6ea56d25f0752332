package nodes

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/process/memfile"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// janitor is the place in the source at which these tests hold a goroutine: line 43 of main.go, called from lines 7 to
// 9 of serve.go.
var janitor = Place{{"main.go", 43, 43}, {"serve.go", 7, 9}}

// A hold stops a goroutine at a place in the source. A key names the place, a question and the time from which the hold
// is armed, in ms. The question "pass" asks which arrival at the place is held, and "kind" which fault begins
// meanwhile.
func TestHoldsAreReadFromTheKeysOfAFailureFile(t *testing.T) {
	answers := map[string]int{
		"fault hold/main.go:43 from serve.go:7-9/pass 1700": 2, "fault hold/main.go:43 from serve.go:7-9/kind 1700": 1,
		"fault hold/main.go:43 from serve.go:7-9/time 1700": 1,
		// These keys of a damaged file plan no hold.
		"fault hold/main.go:5/kind 3": 1, "fault hold/main.go/pass 3": 1, "fault hold/main.go:x/pass 3": 1,
		"fault hold/main.go:6/pass 3": -1, "fault hold/main.go:7/pass 3": MaxPasses + 1, "fault hold/": 1,
		"fault hold/main.go:8/pass 18446744073709551615": 1, "fault disturb/crash/episode 3": 1,
	}
	holds := HoldsOf(answers)
	require.Len(t, holds, 1)
	h := holds[0]
	require.Equal(t, Hold{Place: janitor, From: 1700 * time.Millisecond, Pass: 2, Kind: 1, recorded: h.recorded}, h)
	for question, want := range map[string]int{passQuestion: 2, kindQuestion: 1, "time": 1, "length": 0} {
		answer, ok := AnswerHolds(holds, h.choice(question, 4, nil))
		require.True(t, ok)
		require.Equal(t, want, answer, question)
	}
}

// holding returns a test cluster (rig) with a hold at the place janitor, and two of its servers. chooser makes the
// choices of the hold, such as its length.
func holding(t *testing.T, chooser choice.Chooser, faults ...string) (c *rig, a, b *node) {
	c, a, b = threeServers(chooser)
	c.run.Holds = []Hold{{Place: janitor, Pass: 1}}
	for _, n := range c.roster.servers() {
		n.process.memory = memory{&memfile.Shared[shm.Node]{Value: new(shm.Node)}}
	}
	mustRequest(t, c, control.Request{Action: control.Disturb, Faults: append(faults, HoldKind)})
	return c, a, b
}

// mayHoldFrom begins a node's next interval of virtual time, and returns the time from which the node may hold a
// goroutine.
func mayHoldFrom(c *rig, n *node) uint64 {
	c.clock.Step++
	c.injector.allowHold(n, &n.process.memory.Value.Places)
	return n.process.memory.Value.Places.NotBefore
}

// hold lets a node report that a goroutine has reached the place of the hold, and returns how long that goroutine must
// wait.
func hold(c *rig, n *node) time.Duration {
	mayHoldFrom(c, n)
	c.injector.handleHeld(n, frame{
		Kind: shm.FrameHeld, At: c.clock.Now, Data: []byte("43\tmain.sweep\t/src/main.go\n"),
	})
	return time.Duration(int64(n.countedPlaces().Until) - c.clock.Now)
}

// lastOf is a chooser that picks the last alternative for the length of a hold. It takes all other choices from the
// map, by their labels.
type lastOf map[string]int

func (l lastOf) Choose(c choice.Choice) int {
	if c.Stream.Label() == (Hold{Place: janitor}).label()+"time" {
		return c.Alternatives - 1
	}
	return l[c.Stream.Label()]
}

func TestOnlyPausesAllowLongHolds(t *testing.T) {
	c, a, _ := holding(t, lastOf{}, gracefulRestart)
	require.Equal(t, 100*time.Millisecond, hold(c, a))
	require.Equal(t, 200*time.Millisecond, sinceEpoch(int64(mayHoldFrom(c, a))), "a pause must follow each hold")

	c, a, _ = holding(t, lastOf{}, "pause")
	require.Equal(t, 2500*time.Millisecond, hold(c, a))
	advance(c, time.Second)
	places := a.countedPlaces()
	c.injector.endFaults()
	require.Equal(t, time.Second, sinceEpoch(int64(places.Until)), "ending the faults must end the hold")
	require.False(t, places.Counts)
}

func TestHalfOfTheHoldsOutlastTheDrainOfAShutdown(t *testing.T) {
	d := &disturbance{kinds: []string{gracefulRestart, "pause"}}
	long := map[int]int{} // by the position of the kind
	for seed := range uint64(400) {
		h := Hold{Place: janitor, Pass: 1, Kind: int(seed % 2), Seed: seed}
		c, _, _ := threeServers(holdChooser{h})
		if _, lasts := c.injector.drawHold(h, d); lasts > time.Second {
			long[h.Kind]++
		}
	}
	require.InDelta(t, 100, long[1], 25)
	require.Less(t, long[0], 30, "other holds are mostly short")
}

// holdChooser is a chooser that makes the choices which its holds have planned.
type holdChooser []Hold

func (holds holdChooser) Choose(c choice.Choice) int {
	answer, _ := AnswerHolds(holds, c)
	return answer
}

func TestAShutdownBeginsDuringAHoldAndNoCrashHidesItsHang(t *testing.T) {
	c, _, b := holding(t, lastOf{Hold{Place: janitor}.label() + kindQuestion: 1}, gracefulRestart, "crash")
	hold(c, b)
	advance(c, 10*time.Millisecond)
	require.Equal(t, "b", shuttingDown(t, c))
	require.Equal(t, "a goroutine is held for 100ms at main.go:43", faultText(c.outcome.faults[0]))
	require.Equal(t, []string{gracefulRestart}, c.injector.holder.Places[janitor].Held)

	crash := &episode{kind: "crash"}
	require.False(t, c.injector.wouldHideShutdownHang(crash, b), "a crash may interrupt a shutdown")
	advance(c, 2*time.Second)
	require.True(t, c.injector.wouldHideShutdownHang(crash, b))
}

func TestHoldsCountTowardsTheLimitOnFaultyNodes(t *testing.T) {
	const forbidden = uint64(math.MaxUint64)
	c, a, b := holding(t, lastOf{})
	mustRequest(t, c, control.Request{Action: control.LimitFaults, Number: 1, By: 5 * time.Second})
	require.NotEqual(t, forbidden, mayHoldFrom(c, a))
	c.injector.allowHold(b, &b.process.memory.Value.Places)
	require.Equal(t, forbidden, b.countedPlaces().NotBefore, "b runs at the same time as a, which may hold")

	hold(c, a)
	advance(c, 5*time.Second)
	require.Equal(t, forbidden, mayHoldFrom(c, b))
	require.False(t, c.injector.admitFault(0, b))
	advance(c, 6*time.Second)
	require.NotEqual(t, forbidden, mayHoldFrom(c, b))
}

func TestOnlyTheNodeThatARunFocusesOnHasHolds(t *testing.T) {
	const forbidden = uint64(math.MaxUint64)
	c, a, b := holding(t, lastOf{})
	c.injector.pace.focus = 1 // the run focuses its faults on b
	require.Equal(t, forbidden, mayHoldFrom(c, a))
	require.NotEqual(t, forbidden, mayHoldFrom(c, b))
	b.program.Guest = &control.Guest{}
	require.NotEqual(t, forbidden, mayHoldFrom(c, a), "an installed server has no holds")
}

func TestALivelockIsManyMoreMessagesThanUsual(t *testing.T) {
	busy := func(seconds int) []int { return slices.Repeat([]int{900}, seconds) }
	for name, c := range map[string]struct {
		during, after []int // the messages of each second, during and after the faults
		want          bool
	}{
		"it follows the faults":       {[]int{90, 90, 90}, []int{600, 600, 600, 600, 600, 600}, true},
		"it has begun during them":    {[]int{90, 900, 900, 900}, []int{900, 900, 900, 900, 900, 900}, true},
		"it has begun early":          {append([]int{9, 90}, busy(18)...), busy(6), true},
		"the first second is partial": {append([]int{9}, busy(19)...), busy(6), false},
		"the servers were silent":     {[]int{0, 0, 900, 900}, []int{900, 900, 900, 900, 900, 900}, true},
		"the servers are always busy": {[]int{900, 900, 900}, []int{900, 900, 900, 900, 900, 900}, false},
		"they catch up":               {[]int{90, 90, 90}, []int{600, 600, 600, 600, 90, 600, 600}, false},
		"they have paused":            {[]int{90, 90, 90}, []int{600, 600, 600, 0, 600, 600, 600}, false},
		"it has ended":                {[]int{90, 90, 90}, []int{600, 600, 600, 600, 600, 600, 0, 0}, false},
	} {
		l, now := livelock{began: epoch + int64(time.Second)}, int64(epoch)
		for second, messages := range append(c.during, c.after...) {
			now += int64(time.Second)
			if second == len(c.during) {
				l.faultsEnd(now)
			}
			for range messages {
				l.add(now)
			}
		}
		require.Equal(t, c.want, l.lastsAt(now), name)
	}
}

func TestHoldsWithoutAGoProgramAreReportedAsNotChecked(t *testing.T) {
	c, _, _ := holding(t, lastOf{})
	for _, n := range c.roster.servers() {
		n.program.Guest = &control.Guest{}
	}
	c.injector.endFaults()
	require.Len(t, c.outcome.entries, 1)
	require.Equal(t, "holds, which no disturbed node can have", c.outcome.entries[0].Name)
}

// In some runs, no fault or hold begins once the workload has had no successful write for a while, until it reports a
// write again.
func TestFaultsAndHoldsWaitOutAnOutage(t *testing.T) {
	const forbidden = uint64(math.MaxUint64)
	for _, waits := range []bool{false, true} {
		answers := lastOf{}
		if waits {
			answers[outageLabel] = 1
		}
		c, a, _ := holding(t, answers)
		require.False(t, c.injector.faultPlan.waitsOutOutages, "only a workload reports its writes")
		c.injector.endFaults()
		reply := mustRequest(t, c, control.Request{Action: control.DisturbWorkload, Faults: []string{"cut", HoldKind}})
		require.Equal(t, waits, string(reply.Output) == control.Written)
		begins := func() bool {
			e := &episode{kind: "cut"}
			c.injector.begin(c.injector.faultPlan, e)
			require.Equal(t, e.fault != nil, mayHoldFrom(c, a) != forbidden)
			return e.fault != nil
		}
		advance(c, minOutage)
		require.True(t, begins())
		advance(c, time.Minute)
		require.Equal(t, !waits, begins())
		c.controller.receiveFrame(c.roster.test, frame{Kind: shm.FrameDatagram, Data: []byte(control.Written)})
		require.True(t, begins())
	}
}
