package stats

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A stall of a gate, a manager or the network between them delays entries. The entries must still count in their
// windows, even if the first message after the stall brings only some of them.
func TestEntriesFromASilenceCountInTheirWindows(t *testing.T) {
	for _, test := range []struct {
		name    string
		silence time.Duration // how long the datacenter is silent
		later   time.Duration // time from its next message to the entry
		want    Result        // AppliedLate: it still counts in its window; AppliedUnwindowed: only in the totals
	}{
		{"none", 0, 0, Applied},
		{"short", 2 * time.Second, 0, AppliedLate},
		{"20 s", 20 * time.Second, 0, AppliedLate},
		{"20 s, and the entry comes 15 s later", 20 * time.Second, 15 * time.Second, AppliedLate},
		{"20 s, and the entry comes 21 s later", 20 * time.Second, 21 * time.Second, AppliedUnwindowed},
		{"over a minute", 70 * time.Second, 0, AppliedUnwindowed},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newTestCollector(t, testStart)
			s := openReporter(t, c, 0)
			// at(n) is the time n windows after the test's start. s.report(k, n) returns the stream's next entry, which
			// has n arrivals in window k.
			c.Heard("east", at(0))
			c.Apply(s.report(0, 1), testSource, at(0)) // the rest of the window is delayed
			now := at(0)
			for end := now.Add(test.silence); now < end; now = now.Add(time.Second) {
				for _, w := range c.TakeClosed(now) {
					c.Logged(w.K, w.Revision) // The window is in the gate's push log, so Drop may forget it.
				}
				c.Drop(now)
			}
			c.Heard("east", now)
			for end := now.Add(test.later); now < end; now = now.Add(time.Second) {
				c.Heard("east", now)
			}
			require.Equal(t, test.want, c.Apply(s.report(0, 1), testSource, now).Result)
		})
	}
}

// A silence is a time without messages from a datacenter. Each case lists consecutive silences, in seconds.
func TestSilencesInARowCountTogether(t *testing.T) {
	for _, silences := range [][]time.Duration{{12, 13}, {13, 12}, {4, 20}, {4, 10, 25}} {
		c := newTestCollector(t, testStart)
		s, now := openReporter(t, c, 0), at(0)
		c.Heard("east", now)
		for _, seconds := range silences {
			now = now.Add(seconds * time.Second)
			c.Heard("east", now)
		}
		require.Equal(t, AppliedLate, c.Apply(s.report(0, 1), testSource, now).Result, "%d", silences)
		require.Equal(t, AppliedLate, c.Apply(s.report(0, 1), testSource, now.Add(time.Second)).Result, "%d", silences)
	}
}

func TestALostEntryDoesNotAgeWhileItIsSentAgain(t *testing.T) {
	for seconds, want := range map[int]Result{7: AppliedLate, 9: AppliedUnwindowed} {
		c := newTestCollector(t, testStart)
		s, now := openReporter(t, c, 0), at(0)
		lost := s.report(0, 1)
		for second := 1; second <= seconds; second++ {
			now = now.Add(time.Second)
			c.Heard("east", now)
			if second == 3 {
				require.Equal(t, Gap, c.Apply(s.report(12, 1), testSource, now).Result)
			}
		}
		require.Equal(t, want, c.Apply(lost, testSource, now).Result, "after %d s", seconds)
	}
}

func TestAnEntryDoesNotAgeWhileBackpressureHoldsItBack(t *testing.T) {
	for seconds, want := range map[int]Result{24: AppliedLate, 26: AppliedUnwindowed} {
		c := newTestCollector(t, testStart)
		s, now := openReporter(t, c, 0), at(0)
		for second := 1; second <= seconds; second++ {
			now = now.Add(time.Second)
			c.Heard("east", now) // Other workers get through.
			if second <= 20 && second%2 == 0 {
				c.HeldBack(now)
			}
		}
		require.Equal(t, want, c.Apply(s.report(0, 1), testSource, now).Result, "after %d s", seconds)
	}
}
