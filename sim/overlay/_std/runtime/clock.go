// Added to package runtime by windtunnel: virtual time.

package runtime

const (
	seededStepTime  = 1000  // ns that a step takes, so that loops which wait for the clock end
	seededReadTime  = 100   // ns that a reading of the clock takes
	seededPointTime = 100   // ns that a point takes, in a program that runs for long without a step
	seededMinPeriod = 100e3 // ns between two ticks
)

func seededNanotime() int64 {
	if seeded.on {
		if b := getg().bubble; b != nil {
			return b.now
		}
	}
	return nanotime()
}

// seededTick makes a reading of the clock take time, unless a timer is due first.
func seededTick(b *synctestBubble) {
	if !seeded.on || b.seeded.exact != 0 {
		return
	}
	lock(&b.mu)
	if next := b.timers.wakeTime(); next == 0 || next > b.now+seededReadTime {
		b.now += seededReadTime
	}
	unlock(&b.mu)
}

// seededPassTime makes a step take time, and fires the timers that are then due.
func seededPassTime(b *synctestBubble) {
	lock(&b.mu)
	b.now += seededStepTime
	next := b.timers.wakeTime()
	unlock(&b.mu)
	if next > 0 && next <= b.now {
		b.timers.check(b.now, b)
	}
}

// seededNested runs the function of a test's own synctest.Test, as a part of the bubble in which the test runs. Its
// clock is exact.
func seededNested(b *synctestBubble, f func()) {
	b.seeded.exact++
	defer func() { b.seeded.exact-- }()
	f()
}
