package report

import (
	"io"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Job is a row in a list of jobs.
type Job struct {
	ID, Name, State string
	Client          string // who submitted the job; "" without certificates
	Place           uint32 // position in the queue; 0 if the job does not wait
	Message         string // why the job waits, or why it ended
	Elapsed         time.Duration
	Planned         uint64
	Requests        uint64
	Errors          uint64
	P50, P99        *float64 // response times in milliseconds; nil if nothing was measured
}

// Running reports whether the job can still change.
func (j Job) Running() bool { return running(j.State) }

// Datacenter is a row in a list of datacenters.
type Datacenter struct {
	Name, Manager string // Manager is the manager that leads, or led last
	Cores, Free   uint32
	Leaving       bool
}

// Problem says why no job can start in the datacenter; "" if one can, now or when cores are free.
func (d Datacenter) Problem() string {
	switch {
	case d.Leaving:
		return "its manager is shut down"
	case d.Cores == 0:
		return "no workers, or its manager is silent"
	}
	return ""
}

// InUse returns how many cores jobs have.
func (d Datacenter) InUse() uint32 { return d.Cores - min(d.Free, d.Cores) }

// List is what a gate shows of its jobs.
type List struct {
	Jobs        []Job
	Datacenters []Datacenter
	// StandsBy says who leads in place of this gate, such as "the gate at 10.0.0.7:7400 leads". Then it has no jobs.
	StandsBy string
	Keeps    bool // the gate keeps earlier results, and lists them at the path "results"
}

// WriteLiveJobs writes a list of jobs as a page that asks its server for updates, as WriteLive does. The page of a job
// is at jobs/ID.
func WriteLiveJobs(w io.Writer, l List) error {
	return write(w, listOf(l), script+liveScript, connect)
}

// WriteJobs writes the content of the list only.
func WriteJobs(w io.Writer, l List) error { return pages.ExecuteTemplate(w, "jobs", listOf(l)) }

func listOf(l List) *page {
	p := &page{Document: &results.Document{Name: "Jobs"}, IsList: true, Jobs: l.Jobs, StandsBy: l.StandsBy,
		Keeps: l.Keeps, Datacenters: l.Datacenters}
	if l.StandsBy != "" {
		p.Verdict = verdict{"run", "stands by"}
		return p
	}
	active, queued := 0, 0
	for _, j := range l.Jobs {
		switch {
		case j.Place > 0:
			queued++
		case j.Running():
			active++
		}
	}
	p.Verdict = verdict{"run", strconv.Itoa(active) + " running"}
	if queued > 0 {
		p.Verdict.Text += ", " + strconv.Itoa(queued) + " queued"
	}
	return p
}
