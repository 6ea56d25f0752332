package cluster

import (
	"errors"
	"os"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// stopsAtWrongResponse says that clients stop at the first wrong response. It is false in replays of failure files from
// versions whose clients kept running, or whose workloads checked their servers only once (skipsRecoveryCheck).
var stopsAtWrongResponse = !skipsRecoveryCheck && os.Getenv(control.LateEndVariable) == ""

// errHalted ends a client in place of its next request.
var errHalted = errors.New("the workload has had a wrong response")

// A readCheck returns an anomaly if a successful read is wrong regardless of later operations. It assumes that the
// earlier reads were right. Operations that are in progress count as indeterminate.
type readCheck func(h history, read operation) anomaly

// checkSetRead returns the readCheck of a set. It compares a read only with the latest reads before it, because these
// contain all elements of the earlier reads.
func checkSetRead(staleReads bool) readCheck {
	return func(h history, read operation) anomaly {
		reads := append(h.latestReadsBefore(read.began), read)
		return checkSet(history{writes: h.writes, reads: reads, firstFinalRead: len(reads)}, staleReads)
	}
}

// checkCounterRead returns the readCheck of a counter. It considers all earlier reads: an early read, plus an increment
// that overlapped the later reads, may give the highest lower bound.
func checkCounterRead(staleReads bool) readCheck {
	return func(h history, read operation) anomaly {
		if found := findExcess(h.writes, read); found.rule != "" || staleReads {
			return found
		}
		if text, involved := shortfall(successes(h.writes), successes(h.reads), read); text != "" {
			return noStaleReads.brokenBy("the %s", text).involving(involved...)
		}
		return anomaly{}
	}
}

// latestReadsBefore returns the successful reads that ended before m, except for any read that had ended before another
// of these reads began.
func (h history) latestReadsBefore(m moment) (latest []operation) {
	for i := len(h.reads) - 1; i >= 0; i-- {
		read := &h.reads[i]
		if read.outcome == succeeded && read.ended.before(m) && (latest == nil || latest[0].began.before(read.ended)) {
			latest = append(latest, *read)
		}
	}
	return latest
}

// reportWrongRead ends the test if a read has halted the clients. If that read only lacks a write, the test continues:
// the final reads tell whether the write is lost or the read was stale.
func (w *workload) reportWrongRead() {
	read := w.wrongRead
	w.checkingReads, w.wrongRead = false, nil
	if read == nil {
		return
	}
	if found := w.checkRead(w.history, *read); found.rule != noStaleReads { // The writes have their outcomes by now.
		w.report(found)
	}
}
