package narrative

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/db"
)

// MachineFault is what went wrong on a machine of a cluster, or in its network.
type MachineFault struct {
	Kind string        `json:"kind"`
	Node string        `json:"node,omitempty"`
	At   time.Duration `json:"at"` // virtual time since the test began
	What string        `json:"what"`
	gotest.Place
	Lost []LostChange `json:"lost,omitempty"` // A power cut has lost these changes, the latest ones last.

	onDatabase bool // The node runs PostgreSQL or MySQL.
}

// LostChange is a change to a disk that was lost in a power cut, with the line of the program that made the change.
type LostChange struct {
	What string `json:"what"`
	gotest.Place
}

// cgoStubs is the generated file through which Go calls C.
const cgoStubs = "_cgo_gotypes.go"

// machineFaults describes the faults of a run that made a difference.
func (t narrator) machineFaults(r overlay.Result, source gotest.Source) []MachineFault {
	place := func(stack []overlay.Frame) gotest.Place {
		at := slices.IndexFunc(stack, func(f overlay.Frame) bool {
			return !t.Package.IsStandardFile(f.File) && f.File != cgoStubs
		})
		if at < 0 {
			return gotest.Place{}
		}
		return t.Package.Place(source, "", stack[at])
	}
	var faults []MachineFault
	for _, fault := range r.Faults {
		if fault.Effects == 0 {
			continue
		}
		f := MachineFault{Kind: fault.Kind, Node: fault.Node, At: fault.At, What: fault.Text, Place: place(fault.Stack)}
		f.onDatabase = slices.ContainsFunc(r.Guests, func(g overlay.Guest) bool {
			return g.Node == fault.Node && db.Of(g.Protocol).SQL
		})
		for _, loss := range fault.Lost {
			f.Lost = append(f.Lost, LostChange{loss.What, place(loss.Stack)})
		}
		faults = append(faults, f)
	}
	slices.SortStableFunc(faults, func(a, b MachineFault) int { return cmp.Compare(a.At, b.At) })
	return faults
}

// IsThreadDelay reports whether the fault has delayed a thread of an installed program.
func (f MachineFault) IsThreadDelay() bool { return f.Kind == nodes.DelayedThread }

// HasDisksToKeep reports whether a node other than an SQL database has lost power or disk changes. The disks of such
// nodes are saved for the user to inspect; see nodes.Run.Keep.
func (a Narrative) HasDisksToKeep() bool {
	return slices.ContainsFunc(a.Machines, func(f MachineFault) bool {
		return (f.Kind == nodes.PowerCut || len(f.Lost) > 0) && !f.onDatabase
	})
}
