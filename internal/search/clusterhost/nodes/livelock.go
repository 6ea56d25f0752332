package nodes

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/records"
)

// Servers that repeat one exchange without a pause make virtual time expensive: a workload would spend a minute of CPU
// time waiting for their recovery. Runs with holds (goroutines that stand still while a fault begins) reach such a
// livelock more often, so they end as soon as it is detected.

const (
	livelockSeconds = 5   // Servers are in a livelock after this many busy seconds in a row.
	minLivelockRate = 500 // A busy second has at least this many messages between servers,
	livelockFactor  = 5   // and this many times as many as a quiet second during the faults.
)

// livelock follows the number of messages between servers in each second. The zero value ignores them.
type livelock struct {
	began    int64 // when the faults began; 0 if messages are not counted
	second   int64 // the second of the latest message
	messages int   // the number of messages in that second
	usual    []int // the message counts of earlier seconds during the faults, without zeros
	busyRate int   // the number of messages that makes a second busy; 0 until the faults have ended
	busy     int   // the number of busy seconds in a row before the current second
}

// add counts a message.
func (l *livelock) add(now int64) {
	if l.began == 0 {
		return
	}
	if second := now / int64(time.Second); second != l.second {
		switch {
		case l.busyRate == 0 && l.messages > 0:
			l.usual = append(l.usual, l.messages)
		case l.busyRate > 0 && l.messages >= l.busyRate && second == l.second+1:
			l.busy++
		default:
			l.busy = 0
		}
		l.second, l.messages = second, 0
	}
	l.messages++
}

// faultsEnd sets busyRate to a multiple of the normal message rate. A livelock may already have inflated many counts,
// so the normal rate is the lower quartile of the counts per second, or the count of the first whole second if lower.
func (l *livelock) faultsEnd(now int64) {
	if l.began == 0 {
		return
	}
	l.usual = append(l.usual, l.messages)
	seconds := make([]int, max(int((now-l.began)/int64(time.Second)), len(l.usual)))
	copy(seconds, l.usual)
	slices.Sort(seconds)
	quiet := seconds[(len(seconds)-1)/4]
	if len(l.usual) > 2 {
		quiet = min(quiet, l.usual[1])
	}
	l.busyRate, l.messages = max(minLivelockRate, livelockFactor*quiet), 0
}

// lastsAt reports whether the servers are in a livelock at a time.
func (l *livelock) lastsAt(now int64) bool {
	return l.busy >= livelockSeconds && now/int64(time.Second) <= l.second+1
}

// noteServerMessage counts a message between two servers, and ends the run if they are in a livelock.
func (in *injector) noteServerMessage() {
	in.livelock.add(in.clock.Now)
	if !in.run.EndsLivelock || in.outcome.failed || !in.livelock.lastsAt(in.clock.Now) {
		return
	}
	in.outcome.failed = true
	in.outcome.entries = append(in.outcome.entries, records.Entry{
		Kind: records.Broken, Name: "no livelock follows the faults", At: in.clock.Passed(),
		Text: fmt.Sprintf("the faults have ended, but the servers keep sending each other over %d messages a second; "+
			"%s is the busiest", in.livelock.busyRate, busiest(in.roster.servers(), in.clock.Now).Name),
	})
}
