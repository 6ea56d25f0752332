package pushlog

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Record is a push in the form in which a ledger stores it. A Record with an empty Encoded tells the ledger to delete
// that push.
type Record struct {
	Number  uint64
	Encoded string
}

// stored records which pushes the ledger has, by their numbers.
type stored struct {
	first   uint64 // the oldest number that may have a record
	whole   uint64 // the oldest push that is stored in full; earlier records have only window counts
	through uint64 // the newest stored push
}

// Changes returns the records that have changed since the previous call, to be written to the ledger. For a push that
// was dropped from the log, the ledger keeps only the counts of its windows. A client that has missed the push gets
// these counts instead, in a protocol.Gap.
func (l *Log) Changes() (changes []Record) {
	s, dropped, oldest := l.stored, map[uint64][]protocol.WindowCounts{}, l.first
	for _, m := range l.missedWindows {
		oldest = min(oldest, m.number)
		if m.number >= s.whole {
			dropped[m.number] = append(dropped[m.number], m.WindowCounts)
		}
	}
	for n := max(s.first, 1); n < min(oldest, s.through+1); n++ {
		changes = append(changes, Record{Number: n})
	}
	for n := max(s.whole, oldest, 1); n < l.first; n++ {
		change := Record{Number: n}
		if dropped[n] != nil {
			gap := &protocol.Gap{From: n, To: n, Windows: dropped[n]}
			change.Encoded = string(wire.Marshal(&protocol.Push{Job: l.job, Number: n, Gap: gap}))
		}
		changes = append(changes, change)
	}
	for n := max(s.through+1, l.first); n <= l.Last(); n++ {
		changes = append(changes, Record{n, l.kept[n-l.first].encoded})
	}
	l.stored = stored{oldest, l.first, l.Last()}
	return changes
}

// Removal returns the records that delete all of the log's pushes from the ledger.
func (l *Log) Removal() (changes []Record) {
	for n := max(l.stored.first, 1); n <= l.stored.through; n++ {
		changes = append(changes, Record{Number: n})
	}
	return changes
}

// Restore fills an empty log with the records of a ledger, in ascending order.
func (l *Log) Restore(records []Record) error {
	for _, r := range records {
		var push protocol.Push
		if err := wire.UnmarshalStored([]byte(r.Encoded), &push); err != nil {
			return fmt.Errorf("push %d: %w", r.Number, err)
		}
		if push.Gap != nil {
			for _, w := range push.Gap.Windows {
				l.missedWindows = append(l.missedWindows, missedWindow{r.Number, w})
			}
			continue
		}
		if len(l.kept) == 0 {
			l.first = r.Number
		}
		if r.Number != l.Last()+1 {
			return fmt.Errorf("%w: push %d comes after %d", stats.ErrInvalid, r.Number, l.Last())
		}
		l.keep(&push, r.Encoded)
	}
	if len(records) > 0 {
		l.stored = stored{records[0].Number, l.first, l.Last()}
	}
	return nil
}
