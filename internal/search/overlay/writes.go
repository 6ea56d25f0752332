package overlay

import (
	"encoding/binary"
	"os"
	"unsafe"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

func readRecords(memory *os.File) (records.Log, error) {
	var run *shm.Run
	return records.Read(memory, int64(unsafe.Offsetof(run.Records)))
}

// reportGuarded passes on to r.Writes what the overlay's guard against file writes has recorded.
func (r Run) reportGuarded(log records.Log) {
	if r.flags()&shm.FlagGuardsFiles == 0 {
		return
	}
	for _, entry := range log.Entries {
		switch entry.Kind {
		case records.Changed:
			r.Writes.Change(entry.Name)
		case records.Refused:
			r.Writes.Refuse(entry.Name)
		default:
		}
	}
	if log.Uses.Has(shm.UsesUnlistedFiles) {
		r.Writes.LoseTrack()
	}
}

// EndsAtRefusal reports whether the run has had a refused write, at which its result ends.
func (r Run) EndsAtRefusal() bool { return !r.OutlastsRefusal && r.Writes.IsRefused() }

// watchRefusal returns a function that makes a result end at the run's first refused write, if it has had one. What the
// test has done afterwards may follow from the refusal.
func (r Run) watchRefusal(memory *os.File) (endAtRefusal func(*Result)) {
	var before records.Log
	r.Writes.AtRefusal(func() {
		before, _ = readRecords(memory) // If the records cannot be read, assume no earlier failure.
		returns := binary.NativeEndian.AppendUint64(nil, shm.RefusedReturns)
		_, _ = memory.WriteAt(returns, int64(unsafe.Offsetof(shm.Schedule{}.Refused))) // Only the stacks depend on it.
	})
	return func(result *Result) {
		if r.EndsAtRefusal() {
			// To name the line of the refused write.
			before.Entries = append(before.Entries, result.Records.All(records.Refused)...)
			result.Records, result.Left = before, 0
			result.Passed, result.TimedOut, result.Exhausted, result.Spinning = false, false, false, false
		}
	}
}
