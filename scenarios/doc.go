// Package scenarios tests the control plane under faults and races: each scenario describes a situation, and
// invariants check what must hold in it.
//
// A Scenario is a value in the registry (All): the shape of a cluster, a workload, the faults that it may meet,
// the invariants that it checks in particular, and the coverage states that a suite must reach in it, so that a
// pass means something.
//
// Most files of this package have one family of scenarios, which catalog.go lists. The others have what the scenarios
// share, such as faults and the end of a run. A body runs on a Stage, whose cluster boots on a Host: a
// simulated World, or this machine over TCP. Every second run takes some rare branches of core (core.Env.Rare).
// The subpackages are:
//
//	internal/invariant  what must hold, one file each, and the coverage states; SCENARIOS.md defines them
//	internal/model      the reference model: what a user must observe; every run is compared with it
//	internal/settle     says why a cluster has not recovered yet; every run ends with recovery and a probe job
//	internal/fields     finds the fields of messages and of the ledger that no run has used
//	internal/generate   draws jobs, job files and policies from all features, for the generated scenarios
//	internal/harness    boots gates, managers, workers and clients, and has the target of job files
//	internal/intercept  shows a scenario each blocking call of a role, so that it can aim a fault there
//	internal/topo       the names of the nodes
//	internal/player     the program that cmd/demo builds with a mutant
//
// FromIncident turns the incident record in the result of a real job into a further scenario.
//
// Invariants compare what the roles note (package core/fact) with the truth; none queries a node about itself.
// The roles check their own state by core.Rules.
// Durations, and the order within one step, are checked in a World only.
//
// Most runs of the catalog's scenarios save CPU time: they have coarser windows and heartbeats and fewer requests, and
// end when the cluster is at rest (savings.go). In a report, the setting "in full" lists the savings that the run did
// not make.
//
// A scenario makes its race possible, not certain: with a mutant (package sim/mutate), some schedules
// fail and others do not. Therefore sizes, times and faults are drawn (check.Draw), and the default value of
// every draw is the harmless one.
//
// Not promised: that a scenario without faults covers any fault, or that what holds in one run over TCP always
// holds there.
//
// # Generated scenarios
//
// One generator draws a run of a job file as a plan: the cluster, the job, the faults and what the user does. The
// scenarios in run_presets.go make some of its situations likely. The figure of each threshold is computed from the
// target's log, and must lie within the range in the result. HTTP settings, Go functions and --find-rate are checked by
// the plans of internal/dev/e2e/deployed instead.
//
// Independent draws would make each combination rare. So a run has at most three classes of faults, and aims its later
// faults into the first outage or the recovery. A fault says only what it interrupts, and run_expected.go derives what
// must hold from that.
//
// The scenario generated-sites injects faults at call sites, and generated-calls at each blocking call of a role (a
// gate, manager, worker or client). generated-messages loses or delays the first message of a kind, so a rare message
// is hit as often as a heartbeat. Some of its runs begin with a fixed sequence of faults from openings.go. Add such a
// sequence if the search needs more than a few minutes for a known bug. generated-orders lets the gate stop or move
// load for each reason that it has, and loses or delays the orders that follow. Add each new reason to its decisions.
package scenarios
