package job

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/internal/duty"
	"github.com/windtunnel/windtunnel/core/wire"
)

// notStored lists the fields of a job that its encoding leaves out, because they follow from its plan or its pushes,
// or concern only the present gate.
const notStored = `
	Job.id Job.spec Job.acceptedAt Job.config Job.stage Job.restoredAt Job.missingSince Job.remindedAt Job.keptSince
	Job.storedAt Job.withheld Job.stopSentTo Job.unqueued Job.attendance Job.now Job.effects
	workflow.spec workflow.queuePosition workflow.progress share.job share.datacenter share.spec share.manager
	history.acceptedAt history.pushed history.profiles history.reportedAt history.loadUntil
	Accounting.Pushes Accounting.Totals Accounting.config Accounting.pushedAt Accounting.due Accounting.held
	windowClock.state Collector.recent Collector.changed Collector.pending`

// CheckStored checks that a gate which restores the job's encoding gets every field back.
func (j *Job) CheckStored(r *duty.Rules) {
	const name = "a job is restored as it was stored"
	restored := &Job{}
	restored.accounting, _ = accounting.New(j.id, j.config.Config, j.now.Time) // as for the job itself
	ignored := strings.Fields(notStored)
	if !slices.ContainsFunc(j.workflows, func(w workflow) bool { return w.isOpened() }) {
		ignored = append(ignored, "Accounting.collector") // It is empty, and only its clock has changed.
	}
	if err := wire.UnmarshalStored(wire.Marshal(j), restored); err != nil {
		r.Fail(name, "job %s: %v", j.id, err)
	} else if found := duty.Difference(j, restored, ignored); found != "" {
		r.Fail(name, "job %s and its copy differ: job%s; store the field, or list it in notStored", j.id, found)
	}
}
