package archive

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
)

const (
	// clockFile stores the archive's time, so that a wall clock that has jumped ahead is not trusted after a restart
	// either. An operator removes the file before a start to make the gate trust its wall clock.
	clockFile = ".clock"
	// maxDowntime is how far a restart may advance the archive's time beyond the saved time.
	maxDowntime  = 24 * time.Hour
	saveInterval = time.Hour
)

// advance returns the archive's time, by which results expire, given its value before and the real time that has passed
// since. It follows the wall clock, but at most a tenth faster than real time, because a clock that jumps ahead would
// delete results for good.
func advance(before, wall time.Time, passed time.Duration) time.Time {
	if limit := before.Add(passed + passed/10); wall.After(limit) {
		return limit
	}
	return wall
}

// clock is the archive's time.
type clock struct {
	now   time.Time // without a monotonic reading
	read  time.Time // when now was last updated, with a monotonic reading
	saved time.Time // the content of clockFile
	lags  bool      // now is far behind the wall clock, and that was logged
}

// openClock continues with the time that an earlier process has saved, if any has.
func openClock(folder string, now time.Time) clock {
	c := clock{now: now.Round(0), read: now}
	text, _ := os.ReadFile(filepath.Join(folder, clockFile)) // without the file, the wall clock is used
	if saved, err := time.Parse(time.RFC3339, strings.TrimSpace(string(text))); err == nil {
		c.now, c.saved = advance(saved.Add(maxDowntime), c.now, 0), saved
	}
	return c
}

// Expire removes the results that are over the limits. now is a result of time.Now. Only one goroutine may call it.
func (a *Archive) Expire(now time.Time) {
	a.expireAfter(now.Round(0), now.Sub(a.clock.read))
	a.clock.read = now
}

// expireAfter is Expire at a time of the wall clock, when some time has really passed since the last call.
func (a *Archive) expireAfter(wall time.Time, passed time.Duration) {
	c, path := &a.clock, filepath.Join(a.folder, clockFile)
	c.now = advance(c.now, wall, passed)
	a.expireAt(c.now)
	if a.limits.Age == 0 {
		return
	}
	lags := wall.Sub(c.now) > maxDowntime
	if lags && !c.lags {
		a.log.Warn("the clock has jumped ahead, so results are kept for longer: if the clock is right, remove the "+
			"file and restart the gate", "ahead", wall.Sub(c.now).Round(time.Hour).String(), "file", path)
	}
	c.lags = lags
	if c.now.Sub(c.saved).Abs() >= saveInterval {
		c.saved = c.now
		if err := outfile.WritePrivate(path, []byte(c.now.UTC().Format(time.RFC3339)+"\n")); err != nil {
			a.log.Warn("the time of the results cannot be saved", "error", err)
		}
	}
}
