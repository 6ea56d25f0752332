package protocol

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/internal/progress"
	"github.com/windtunnel/windtunnel/core/load"
)

// Edition is the edition of jobs that nodes of this version understand. They report it when they register, and gates
// when a job is submitted. Nodes ignore fields that they do not know, so a job must not be given to a node of an older
// edition than it needs: it would send another load than the job says.
//
//	0  the first release, which reports none
//	1  everything that Needs lists
//	2  generated values and random pauses; managers have workflows share the cores of their job: see
//	   WorkflowSpec.Cores
//	3  plans are changed while they run: see Change
//	4  provided values are decoded, or are a part of a header
//	5  steps are repeated at an interval; users with iterations are handed over
const Edition = 5

// ChangeEdition is the edition that a node needs for a plan that was changed.
const ChangeEdition = 3

// SharesCores reports whether a manager of an edition has workflows share the cores of their job.
func SharesCores(edition uint32) bool { return edition >= 2 }

// Needs returns the edition that a node needs to run all workflows of the job.
func (m *JobSpec) Needs() (edition uint32) {
	for i := range m.Workflows {
		needed, _ := m.Workflows[i].Needs()
		edition = max(edition, needed)
	}
	return edition
}

// Needs returns the edition that a node needs to run the workflow, and the key of a job file that an older one ignores.
func (m *WorkflowSpec) Needs() (edition uint32, key string) {
	p, t := &m.Plan, &m.Target
	if t.Iteration != nil && slices.ContainsFunc(t.Iteration.Steps, func(s load.Step) bool { return s.Every > 0 }) {
		return 5, "steps.every"
	}
	if p.Done != "" {
		return progress.Edition, "iterations"
	}
	key = m.needsFourth()
	if key != "" {
		return 4, key
	}
	if p.Changed() {
		return ChangeEdition, "changes"
	}
	key = m.needsSecond()
	if key != "" {
		return 2, key
	}
	part, of := p.Weight()
	for _, k := range []struct {
		used bool
		key  string
	}{
		{p.Closed, "users"}, {len(p.Stages) > 0, "stages"}, {p.Seed != 0, "arrivals"}, {part != of, "weight"},
		{strings.HasPrefix(m.Engine, load.FunctionPrefix), "function"},
		{t.Iteration != nil && len(t.Iteration.Steps) > 0, "steps"}, {t.Iteration != nil, "data"},
		{len(t.Secrets) > 0, "secrets"}, {len(t.Checks) > 0, "checks"}, {t.Redirects > 0, "http.redirects"},
		{t.Insecure, "http.insecure"}, {len(t.CA) > 0, "http.ca"}, {len(t.Certificate) > 0, "http.certificate"},
		{t.Version != load.HTTPAuto, "http.version"}, {t.NoKeepAlive, "http.keep_alive"},
		{t.Connections > 0, "http.connections"}, {t.MaxAnswer > 0, "http.max_answer"},
	} {
		if k.used {
			return 1, k.key
		}
	}
	for _, provided := range t.Provide {
		if provided.Path+provided.Cookie+provided.Pattern != "" {
			return 1, "provide." + provided.Name
		}
	}
	return 0, ""
}

// needsSecond returns the key of a job file for which a node needs edition 2, or "".
func (m *WorkflowSpec) needsSecond() string {
	for _, t := range m.Target.Requests() {
		switch {
		case len(t.RedirectHosts) > 0:
			return "http.redirect_hosts"
		case len(t.Resolve) > 0:
			return "http.resolve"
		case t.Proxy != "":
			return "http.proxy"
		case t.Retries > 0:
			return "http.retries"
		case slices.ContainsFunc(t.Checks, func(k load.Check) bool { return k.Kind > load.CheckTime }):
			return "checks"
		}
	}
	i := m.Target.Iteration
	if m.Plan.Spread != (load.Spread{}) {
		return "pause"
	}
	if i == nil {
		return ""
	}
	if i.Generated || len(i.Defined) > 0 {
		return "generated values"
	}
	if i.Rows.File.Path != "" {
		return "the size of data.file"
	}
	if len(i.Steps) > 32 {
		return "some of the steps"
	}
	if slices.ContainsFunc(i.Steps, func(s load.Step) bool { return s.Spread != load.Spread{} }) {
		return "steps.pause"
	}
	return ""
}

// needsFourth returns the key of a job file for which a node needs edition 4, or "".
func (m *WorkflowSpec) needsFourth() string {
	for _, t := range append(m.Target.Requests(), &m.Target) {
		for _, provided := range t.Provide {
			if provided.Decode != "" || provided.Header != "" && provided.Pattern != "" {
				return "provide." + provided.Name
			}
		}
	}
	return ""
}
