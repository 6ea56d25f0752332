package report

import (
	"io"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/load/results"
)

// Job is a row in a list of jobs.
type Job struct {
	ID, Name, State string
	Place           uint32 // in the queue; 0 if it does not wait
	Elapsed         time.Duration
	Planned         uint64
	Requests        uint64
	Errors          uint64
	P50, P99        *float64 // response times in milliseconds; nil if nothing was measured
}

// Running reports whether the job can still change.
func (j Job) Running() bool { return running(j.State) }

// List is what a gate shows of its jobs.
type List struct {
	Jobs []Job
	// StandsBy says who leads in place of this gate, such as "the gate at 10.0.0.7:7400 leads". Then it has no jobs.
	StandsBy string
	Keeps    bool // it has a page of earlier results, at results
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
		Keeps: l.Keeps}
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
