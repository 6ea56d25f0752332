package harness

import (
	"math"
	"slices"

	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/model"
)

// This file gives the model what it needs of the gate's code, so that the model need not import that package.

// Shown returns what a role shows its operator now, for the model's Monitor.
func Shown(r Role) model.Shown {
	if g, is := r.(*gate.Gate); is {
		return viewOf(g)
	}
	shown, _ := r.(model.Shown) // A client shows nothing.
	return shown
}

func viewOf(g *gate.Gate) model.GateView {
	v, ended := model.GateView{NotReady: g.Ready()}, g.EndedJobs()
	for _, report := range g.Jobs(math.MaxInt) {
		j := model.JobView{Status: &report.Status, EndedLike: g.Ended()[report.Status.State]}
		j.HasEnded = slices.ContainsFunc(ended, func(e gate.EndedJob) bool { return e.ID == report.Status.Job })
		for i := range report.Totals {
			j.Totals, _ = j.Totals.Add(report.Totals[i].Tally.Counts)
		}
		v.Jobs = append(v.Jobs, j)
	}
	v.Datacenters = func() (all []model.DatacenterView, standsBy string) {
		for _, d := range g.Datacenters() {
			all = append(all, model.DatacenterView{Name: d.Name, Cores: d.Cores, Free: d.Free, Leaving: d.Leaving})
		}
		return all, g.StandsBy()
	}
	return v
}

// restore reads the only job of a ledger as a gate would.
func restore(l ledger.Ledger) (*protocol.JobStatus, stats.Counts, error) {
	jobs, err := gate.Inspect(l)
	if err != nil || len(jobs) == 0 {
		return nil, stats.Counts{}, err //nolint:wrapcheck // the error names the job
	}
	return jobs[0].Status, jobs[0].Totals, nil
}
