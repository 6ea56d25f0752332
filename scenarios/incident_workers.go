package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/incidents"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// isSilence reports whether a kind of fault only makes a worker unreachable, while its process stays alive.
func isSilence(kind incident.Kind) bool {
	return kind == incident.WorkerCutOff || kind == incident.WorkerSilent || kind == incident.IdleSilent
}

// failWorkers injects a fault into the workers that it selects. The fault is from an incident: the recorded outages of
// a real job, which this run reproduces. label names the fault in the run's choices.
func (r *incidentRun) failWorkers(f incidents.Fault, label string, lasts time.Duration) {
	managers := r.stage.audit.Shape.ManagersOf(topo.Datacenter(f.Datacenter))
	for _, worker := range r.victimsOf(f) {
		r.victims = append(r.victims, worker)
		switch {
		case !isSilence(f.Kind):
			r.takeDown(worker, f.Graceful, lasts, r.beginFault(worker))
		case f.Kind != incident.WorkerCutOff && check.Draw(r.stage.Run, label+" is a pause", true, false):
			r.pause(worker, lasts, r.beginFault(worker))
		default:
			r.stage.stallLinks(worker, managers, lasts, r.beginFault(worker))
		}
	}
	if f.Kind == incident.NoWorkers && !f.Permanent {
		healed := r.beginFault("")
		r.stage.World.After(lasts, "a worker joins", func() {
			r.ensureWorker(f.Datacenter)
			healed()
		})
	}
}

// victimsOf returns the workers that a fault selects at this moment.
func (r *incidentRun) victimsOf(f incidents.Fault) []string {
	if !f.OfIdleWorkers() {
		shard := stats.Stream{
			Job: r.job, Datacenter: topo.Datacenter(f.Datacenter), Workflow: r.script.Job.Workflows[f.Workflow].Name,
			Shard: uint32(f.Shard),
		}
		if a := r.attemptOf(shard); a != nil {
			return []string{a.Worker}
		}
		return []string{topo.Worker(f.Datacenter, f.Shard)}
	}
	idle := slices.DeleteFunc(r.workersOf(f.Datacenter), func(worker string) bool {
		return slices.ContainsFunc(r.attempts, func(a latestAttempt) bool {
			return a.Worker == worker && a.finalAt == 0
		})
	})
	if f.Kind == incident.NoWorkers || len(idle) == 0 {
		return slices.DeleteFunc(idle, func(worker string) bool { return slices.Contains(r.victims, worker) })
	}
	return []string{idle[len(idle)-1-f.Shard%len(idle)]} // from the end: managers give load to the first workers
}

// workersOf returns the names of a datacenter's workers.
func (r *incidentRun) workersOf(dc int) (names []string) {
	for i := range r.stage.Shape.Workers {
		names = append(names, topo.Worker(dc, i))
	}
	return names
}

// ensureWorker restarts one worker of a datacenter if all its workers are down.
func (r *incidentRun) ensureWorker(dc int) {
	workers := r.workersOf(dc)
	if !slices.ContainsFunc(workers, func(worker string) bool { return r.stage.World.Node(worker).Up() }) {
		r.stage.World.Node(workers[0]).Restart()
	}
}
