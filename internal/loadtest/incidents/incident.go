// Package incidents turns what has happened to a real job into a script for the simulator.
//
//	incident.go  reads and checks the record in a result; estimate.go estimates a record if the result has none
//	faults.go    finds the faults that explain its events
//	script.go    scales the cluster, the job and the faults down
//	outcome.go   compares runs with the incident
//	text.go      describes an incident
//
// Package scenarios runs a script. A failure file stores the incident, and its replay derives the script again, so a
// stored record must always give the same script. New behavior may apply only to new kinds of events, or to a new
// revision of the record.
package incidents

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Incident is the part of a results.json that the simulator needs.
type Incident struct {
	Job      string          `json:"job"`
	State    string          `json:"state"`
	Complete bool            `json:"complete"`
	Elapsed  incident.Millis `json:"elapsed_ms"`
	Record   incident.Record `json:"incident"`

	estimated bool // the result had no record
}

// Read reads a results.json, or what `windtunnel status --incident` prints; "-" is the standard input.
func Read(path string) (*Incident, error) {
	d, err := results.Read(path)
	if err != nil {
		return nil, err
	}
	return fromDocument(path, d)
}

// Parse is like Read, but takes the content of the file. name appears in errors.
func Parse(name string, data []byte) (*Incident, error) {
	d, err := results.Parse(name, data)
	if err != nil {
		return nil, err
	}
	return fromDocument(name, d)
}

func fromDocument(name string, d *results.Document) (*Incident, error) {
	in := &Incident{Job: d.Job, State: d.State, Complete: d.Complete, Elapsed: incident.Millis(d.ElapsedMS)}
	switch {
	case d.Incident == nil:
		in.Record, in.estimated = estimateRecord(d), true
		if len(in.Record.Datacenters) == 0 {
			return nil, fmt.Errorf("%s: it says nothing about the cluster; if the gate still has the job, "+
				"`windtunnel status %s --incident` prints its record", name, results.OneLine(d.Job))
		}
	case d.Incident.Version > incident.Version:
		return nil, fmt.Errorf("%s: incident record of version %d; this windtunnel reads up to %d",
			name, d.Incident.Version, incident.Version)
	default:
		in.Record = *d.Incident
	}
	if err := in.validate(); err != nil {
		return nil, fmt.Errorf("%s: damaged: %w", name, err)
	}
	return in, nil
}

// Encode returns the incident in the format that Parse reads. The text contains nothing about the job's requests.
func (in *Incident) Encode() []byte {
	text, _ := json.Marshal(in) // an Incident has only integers and strings
	return text
}

// ID returns the name of the incident's scenario, which depends on its content only.
func (in *Incident) ID() string { return fmt.Sprintf("incident-%08x", crc32.ChecksumIEEE(in.Encode())) }

// IsID reports whether a scenario's name has the form that ID returns.
func IsID(scenario string) bool {
	return regexp.MustCompile(`^incident-[0-9a-f]{8}$`).MatchString(scenario)
}

// maxTime bounds all times of a record.
const maxTime = incident.Millis(366 * 24 * time.Hour / time.Millisecond)

// validator keeps the error for the first value that is out of its range.
type validator struct{ err error }

func inRange[T int | uint32 | uint64 | incident.Millis](v *validator, field string, value, low, high T) {
	if v.err == nil && (value < low || value > high) {
		v.err = fmt.Errorf("%s is %d, must be %d to %d", field, value, low, high)
	}
}

func (in *Incident) validate() error {
	r, v := &in.Record, &validator{}
	inRange(v, "elapsed_ms", in.Elapsed, 0, maxTime)
	inRange(v, "incident.version", r.Version, 1, incident.Version)
	inRange(v, "the number of incident.datacenters", len(r.Datacenters), 1, jobspec.MaxDatacenters)
	inRange(v, "the number of incident.workflows", len(r.Workflows), 1, jobspec.MaxWorkflows)
	inRange(v, "the number of incident.events", len(r.Events), 0, incident.MaxEvents)
	inRange(v, "incident.started_ms", r.Started, 0, maxTime)
	inRange(v, "incident.lease_ms", r.Lease, 0, maxTime)
	inRange(v, "incident.deadline_ms", r.Deadline, 1, maxTime)
	inRange(v, "incident.result_wait_ms", r.ResultWait, 0, maxTime)
	inRange(v, "incident.stuck_ms", r.Stuck, 0, maxTime)
	inRange(v, "incident.window_ms", r.Window, 0, maxTime)
	inRange(v, "incident.extension_ms", r.Extension, 0, maxTime)
	inRange(v, "incident.extensions", r.Extensions, 0, protocol.MaxExtensions)
	if v.err != nil {
		return v.err
	}
	for i, d := range r.Datacenters {
		for _, timeout := range []incident.Millis{d.Heartbeat, d.Dead, d.Grace, d.GateTimeout} {
			inRange(v, fmt.Sprintf("a timeout of incident.datacenters[%d]", i), timeout, 0, maxTime)
		}
	}
	for i, w := range r.Workflows {
		at := fmt.Sprintf("incident.workflows[%d].", i)
		inRange(v, at+"duration_ms", w.Duration, 1, maxTime)
		inRange(v, at+"cores", w.Cores, 1, jobspec.MaxCores)
		inRange(v, "the length of "+at+"after", len(w.After), 0, len(r.Workflows))
		for _, other := range w.After {
			inRange(v, at+"after", other, 0, uint64(len(r.Workflows)-1))
		}
	}
	for i, e := range r.Events {
		at := fmt.Sprintf("incident.events[%d].", i)
		inRange(v, at+"from_ms", e.From, 0, maxTime)
		inRange(v, at+"until_ms", e.Until, e.From, maxTime)
		inRange(v, at+"workflow", e.Workflow, 0, uint32(len(r.Workflows)-1))
		if isOfDatacenter(e.Kind) && in.datacenter(e.Datacenter) < 0 {
			return fmt.Errorf("%sdatacenter is %q, must be one of incident.datacenters", at, e.Datacenter)
		}
	}
	switch {
	case v.err != nil:
		return v.err
	case !in.policy().Known():
		return fmt.Errorf("incident.lost_workers is %q, must be redispatch, degrade or fail", r.LostWorkers)
	case !in.state().Known() && in.State != protocol.JobUnknown.String():
		return fmt.Errorf("state is %q, must be the state of a job, such as COMPLETED", in.State)
	case plannedEnds(r.Workflows) == nil:
		return errors.New("incident.workflows wait for each other")
	}
	return nil
}

// datacenter returns the index of a datacenter, or -1.
func (in *Incident) datacenter(name string) int {
	return slices.IndexFunc(in.Record.Datacenters, func(d incident.Datacenter) bool { return d.Name == name })
}

func (in *Incident) policy() (p protocol.LostPolicy) {
	for p.Known() && p.String() != in.Record.LostWorkers {
		p++
	}
	return p
}

func (in *Incident) state() protocol.JobState {
	for s := protocol.JobSubmitted; s.Known(); s++ {
		if s.String() == in.State {
			return s
		}
	}
	return protocol.JobUnknown
}

// plannedEnds returns when each workflow ends if nothing delays it, or nil if workflows wait for each other in a cycle.
func plannedEnds(workflows []incident.Workflow) []time.Duration {
	ends := make([]time.Duration, len(workflows))
	for range workflows { // each round finds the end of at least one more workflow
		for i, w := range workflows {
			start, ready := time.Duration(0), true
			for _, other := range w.After {
				start, ready = max(start, ends[other]), ready && ends[other] > 0
			}
			if ready {
				ends[i] = start + w.Duration.Duration()
			}
		}
	}
	if slices.Contains(ends, 0) {
		return nil
	}
	return ends
}
