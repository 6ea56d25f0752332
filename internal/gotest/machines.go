package gotest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// MachineFault is what went wrong on a machine of a cluster, or in its network.
type MachineFault struct {
	Kind string        `json:"kind"`
	Node string        `json:"node,omitempty"`
	At   time.Duration `json:"at"` // virtual time since the test began
	What string        `json:"what"`
	Place
	Lost []LostChange `json:"lost,omitempty"` // by a power cut, the latest ones last

	onGuest bool // the node runs an installed server, which does not use its disk
}

// LostChange is a change of a disk that a power cut has taken, and the line of the program that made it.
type LostChange struct {
	What string `json:"what"`
	Place
}

// maxLost is how many lost changes a report has of each power cut.
const maxLost = 8

// machineFaults describes the faults of a run that made a difference.
func (t Test) machineFaults(r overlay.Result, source sourceFiles) []MachineFault {
	place := func(stack []overlay.Frame) Place {
		at := slices.IndexFunc(stack, func(f overlay.Frame) bool { return !t.Package.standard(f.File) })
		if at < 0 {
			return Place{}
		}
		return t.sourceLine(source, "", stack[at])
	}
	var faults []MachineFault
	for _, fault := range r.Faults {
		if fault.Effects == 0 {
			continue
		}
		f := MachineFault{Kind: fault.Kind, Node: fault.Node, At: fault.At, What: fault.Text, Place: place(fault.Stack)}
		f.onGuest = slices.ContainsFunc(r.Guests, func(g overlay.Guest) bool { return g.Node == fault.Node })
		for _, loss := range fault.Lost {
			f.Lost = append(f.Lost, LostChange{loss.What, place(loss.Stack)})
		}
		faults = append(faults, f)
	}
	slices.SortStableFunc(faults, func(a, b MachineFault) int { return cmp.Compare(a.At, b.At) })
	return faults
}

// machines lists what went wrong on machines.
func (f Finding) machines(b *strings.Builder) {
	if len(f.Machines) == 0 {
		return
	}
	b.WriteString("what goes wrong on its machines:\n")
	for _, fault := range f.Machines {
		fmt.Fprintf(b, "  %s after %v: %s\n", cmp.Or(fault.Node, "network"), fault.At.Round(time.Microsecond),
			withLine(fault.What, fault.Place))
		lost := fault.Lost[max(0, len(fault.Lost)-maxLost):]
		if more := len(fault.Lost) - len(lost); more > 0 {
			fmt.Fprintf(b, "    %s lost\n", campaign.Plural(more, "earlier change"))
		}
		for _, change := range lost {
			fmt.Fprintf(b, "    %s\n", withLine(change.What+", by", change.Place))
		}
	}
	if f.Disks != "" {
		fmt.Fprintf(b, "disks after the power cut: %s\n", f.Disks)
	}
}

// withLine adds a place to a text, if it is known.
func withLine(text string, p Place) string {
	if p.File == "" {
		return strings.TrimSuffix(text, ", by")
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s  %s", text, p, p.Text))
}

// counts returns how often each kind of fault was injected into a run, and took effect.
func counts(faults []overlay.Fault) []explore.Fault {
	var all []explore.Fault
	for _, fault := range faults {
		at := slices.IndexFunc(all, func(f explore.Fault) bool { return f.Kind == fault.Kind })
		if at < 0 {
			at, all = len(all), append(all, explore.Fault{Kind: fault.Kind})
		}
		all[at].Injected++
		if fault.Effects > 0 {
			all[at].Biting++
		}
	}
	return all
}

// LosesPower reports whether a power cut of a simulated disk is part of what happened.
func (a Account) LosesPower() bool {
	return slices.ContainsFunc(a.Machines, func(f MachineFault) bool { return f.Kind == nodes.PowerCut && !f.onGuest })
}

// KeepDisks repeats a run, and writes the disk of each node to a folder, as its latest power cut has left it.
func (t Test) KeepDisks(ctx context.Context, choices explore.Choices, folder string) error {
	chooser := choice.NewReplayer(choices, nil)
	schedule, _, _ := choice.ScheduleOf(chooser)
	t.keep = folder
	_, err := t.run(ctx, chooser, schedule, false)
	return err
}
