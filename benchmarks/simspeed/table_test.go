package main

import (
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/mutate"
)

func TestASearchThatMissedAMutantCounts(t *testing.T) {
	if got := meanRuns(mutate.Score{Schedules: 100, KilledAt: []int{4, 0, 16}}); got != 60 {
		t.Errorf("%v runs, must be 60", got)
	}
}

func TestTheTableBeginsWithWhatIsSlower(t *testing.T) {
	got := table("a run", "old", []row{{"a", 7 * time.Second, time.Second}, {"b", time.Second, 3 * time.Second}})
	want := `| CPU time, a run | old | this checkout | ratio |
|---|---|---|---|
| all 2 | 8s | 4s | 2.00 |
| b | 1s | 3s | 0.33 |
| a | 7s | 1s | 7.00 |

Slower in this checkout: 1 of 2.
`
	if got != want {
		t.Errorf("got\n%s\nmust be\n%s", got, want)
	}
}
