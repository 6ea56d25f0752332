// Package memory simulates a ledger on the disk of a node.
//
// A [Disk] outlives the processes of its node: whoever creates the node also creates the disk, and each process opens
// it at its start. Its [Faults] make writes slow, hang, fail, find no space, or take effect despite a failure.
// A crash in the middle of a write completes the write or undoes it, as a real ledger does; there are no torn records.
package memory

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/ledger"
)

// ErrFailed is the error of a write that a simulated disk failed.
var ErrFailed = errors.New("simulated disk: input/output error")

// Faults are what goes wrong on a disk. The zero value is a perfect disk without latency.
type Faults struct {
	Latency time.Duration // maximum duration of a write; each write draws its own duration
	// Rates per 1,000 writes. Failed writes have no effect, Unacknowledged writes take effect but report a failure, and
	// Full writes find no space left.
	Failed, Unacknowledged, Full int
	Hangs                        bool // no write returns while this is set
}

// Disk holds the records of one node. It belongs to whoever creates the node; the node's processes open it, one at a
// time.
type Disk struct {
	Faults Faults

	token   uint64 // the fencing token of the latest Claim
	records map[string]string
	writing []ledger.Change // a write that has begun: a crash may or may not complete it
	writes  int
}

// Open returns the ledger for a process that has just booted. A write that a crash interrupted is either applied
// completely or not at all.
func (d *Disk) Open(env core.Env) ledger.Ledger {
	if d.records == nil {
		d.records = map[string]string{}
	}
	if d.writing != nil && env.Rand().IntN(2) == 0 {
		d.apply()
	}
	d.writing = nil
	return &opened{d, env}
}

// Writes returns how many commits have begun.
func (d *Disk) Writes() int { return d.writes }

// Records returns a copy of what is stored.
func (d *Disk) Records() map[string]string { return maps.Clone(d.records) }

func (d *Disk) apply() {
	for _, c := range d.writing {
		if c.Delete {
			delete(d.records, c.Key)
		} else {
			d.records[c.Key] = string(c.Value)
		}
	}
	d.writing = nil
}

// opened is a Disk that one process has opened.
type opened struct {
	disk *Disk
	env  core.Env
}

func (o *opened) Claim(ctx context.Context) (uint64, error) {
	if err := o.wait(ctx); err != nil {
		return 0, err
	}
	o.disk.token++
	return o.disk.token, nil
}

func (o *opened) Read(ctx context.Context, f func(string, []byte) error) error {
	if err := o.wait(ctx); err != nil {
		return err
	}
	for _, key := range slices.SortedFunc(maps.Keys(o.disk.records), strings.Compare) {
		value := []byte(o.disk.records[key])
		err := f(key, value)
		clear(value) // a real ledger reuses this memory, so f must not keep it
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *opened) Commit(ctx context.Context, token uint64, changes []ledger.Change) error {
	d := o.disk
	if token != d.token {
		return ledger.ErrFenced
	}
	d.writes++
	d.writing = slices.Clone(changes)
	if err := o.wait(ctx); err != nil {
		return err
	}
	for d.Faults.Hangs {
		if err := o.env.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
	switch draw := o.draw(); {
	case token != d.token:
		return ledger.ErrFenced
	case draw < d.Faults.Failed:
		d.writing = nil
		return ErrFailed
	case draw < d.Faults.Failed+d.Faults.Full:
		d.writing = nil
		return ledger.ErrFull
	case draw < d.Faults.Failed+d.Faults.Full+d.Faults.Unacknowledged:
		d.apply()
		return ErrFailed
	}
	d.apply()
	return nil
}

// draw returns a random number from 0 to 999 that selects a write's fault, or 1000 if all fault rates are 0.
func (o *opened) draw() int {
	if f := o.disk.Faults; f.Failed+f.Full+f.Unacknowledged == 0 {
		return 1000
	}
	return o.env.Rand().IntN(1000)
}

func (o *opened) wait(ctx context.Context) error {
	if o.disk.Faults.Latency <= 0 {
		return nil
	}
	return o.env.Sleep(ctx, time.Duration(o.env.Rand().Int64N(int64(o.disk.Faults.Latency))))
}
