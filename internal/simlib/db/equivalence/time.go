package equivalence

import (
	"strconv"
	"strings"
	"time"
)

// This file recognizes timestamps in the responses and rows of two runs, so that runs which differ only by when they
// took place count as equivalent.
const day = 24 * time.Hour

var timeLayouts = []string{
	"2006-01-02T15:04:05Z07:00", "2006-01-02T15:04:05Z07", "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05",
	"2006-01-02T15:04Z07:00", "2006-01-02T15:04", time.DateOnly, time.TimeOnly, "15:04",
}

// parseTime reads a date, a time, or a Unix time that is near now. A time without a date is on the day of now.
func parseTime(word string, now time.Time) (time.Time, bool) {
	if word == "" || word[0] < '0' || word[0] > '9' {
		return time.Time{}, false
	}
	if !strings.ContainsAny(word, "-:") {
		return parseUnixTime(word, now)
	}
	word = strings.ReplaceAll(strings.Replace(word, " ", "T", 1), " ", "")
	for _, layout := range timeLayouts {
		t, err := time.Parse(layout, word)
		if err != nil {
			continue
		}
		if t.Year() == 0 {
			t = now.Truncate(day).Add(t.Sub(t.Truncate(day)))
		}
		return t, true
	}
	return time.Time{}, false
}

func parseUnixTime(word string, now time.Time) (time.Time, bool) {
	const maxDistance = 2 * 365 * day
	number, err := strconv.ParseFloat(word, 64)
	if err != nil {
		return time.Time{}, false
	}
	whole, err := strconv.ParseInt(word, 10, 64)
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond, time.Nanosecond} {
		nanoseconds := float64(number * float64(unit))
		if distance := nanoseconds - float64(now.UnixNano()); max(distance, -distance) < float64(maxDistance) {
			if err != nil {
				return time.Unix(0, int64(nanoseconds)), true
			}
			return time.Unix(0, whole*int64(unit)), true
		}
	}
	return time.Time{}, false
}

// resolution returns the largest unit of which a duration is a multiple. All units below a millisecond count as a
// millisecond.
func resolution(d time.Duration) time.Duration {
	for _, unit := range []time.Duration{day, time.Hour, time.Minute, time.Second} {
		if d%unit == 0 {
			return unit
		}
	}
	return time.Millisecond
}

// reading is a timestamp that was found in a run's responses or rows.
type reading struct {
	time time.Time
	run  *Run
}

// offsets bounds how far the reading was from the run's clock when it was produced, which was at some moment between
// the start and the end of the run.
func (r reading) offsets(unit time.Duration) (least, greatest time.Duration) {
	return r.time.Sub(r.run.After.At.Truncate(unit)), r.time.Sub(r.run.Started.Truncate(unit))
}

// timeMatch says how two times of different runs relate.
type timeMatch int

const (
	timesDiffer timeMatch = iota
	// timesMayMatch means that two times fit the clocks of their runs, but their difference may also come from the
	// program's logic. An example is a deadline that one run has extended by ten more seconds.
	timesMayMatch
	timesMatch
)

// compareTimes checks whether two times can have the same offset from the clocks of their runs, as with now + 1 hour.
func compareTimes(a, b reading) timeMatch {
	const rounding = time.Second
	unit := commonUnit(a, b)
	leastA, greatestA := a.offsets(unit)
	leastB, greatestB := b.offsets(unit)
	least, greatest := max(leastA, leastB), min(greatestA, greatestB)
	switch {
	case unit <= time.Second && least > greatest+rounding, unit > time.Second && least > greatest:
		return timesDiffer
	case resolution(a.time.Sub(b.time)) == time.Second && (least > rounding || greatest < -rounding):
		return timesMayMatch
	}
	return timesMatch
}

// isCoarse reports whether a time is a whole minute, so that timestamps from different moments may be equal.
func isCoarse(t time.Time) bool { return t.Truncate(time.Minute).Equal(t) }

// mayHaveTime is a quick test that is true for every text with a time in it.
func mayHaveTime(text string) bool {
	const shortest = len("15:04")
	return len(text) >= shortest && strings.ContainsAny(text, "0123456789")
}
