package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/observe"
)

// jobPage is the web page of a job. It may exist for longer than the gate remembers the job. While somebody looks at
// the page, a client follows the job, as `windtunnel follow` does.
type jobPage struct {
	*Page
	owner, team string
	// loaded is closed when the page has the result, or will have none. It is nil if the job had not ended before the
	// page was opened.
	loaded <-chan struct{}
}

// Bounds of the pages of jobs.
const (
	maxOpen   = 32               // open pages; each records the time series of its job
	maxUnseen = time.Minute      // how long a job is followed if nobody looks at its page
	maxLoad   = 10 * time.Second // how long a request waits for the result of a job that has ended
)

// errNoJob is matched by the error for a job that this gate does not have, or that the viewer may not see.
var errNoJob = errors.New("this gate has no job")

func (p *GatePages) showJob(w http.ResponseWriter, r *http.Request, viewer string) {
	id := r.PathValue("job")
	page, err := p.page(id, viewer)
	switch isKept := errors.Is(err, errNoJob) && p.hasResult(id, viewer); {
	case isKept && strings.HasSuffix(r.URL.Path, updatePath):
		p.showResult(w, r, viewer)
		return
	case isKept:
		// http.Redirect would make the path absolute, and so drop the prefix that a proxy has added.
		w.Header().Set("Location", "../results/"+url.PathEscape(id))
		w.WriteHeader(http.StatusFound)
		return
	case err != nil:
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	if page.loaded != nil {
		select {
		case <-page.loaded:
		case <-r.Context().Done():
		case <-time.After(maxLoad):
		}
	}
	http.StripPrefix("/jobs/"+id, page).ServeHTTP(w, r)
}

// page returns the page of a job, and follows the job if nobody looked at it before. A job that the viewer may not see
// is treated as if it did not exist.
func (p *GatePages) page(id, viewer string) (jobPage, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	page, isOpen := p.open[id]
	job, known := gate.JobReport{}, isOpen
	if !isOpen {
		job, known = p.gate.Job(id)
		page.owner, page.team = job.Owner, job.Team
	}
	switch standsBy := p.gate.StandsBy(); {
	case standsBy != "":
		return jobPage{}, fmt.Errorf("%w, because it stands by: %s", errNoJob, standsBy)
	case !known || !p.gate.MaySee(viewer, page.owner, page.team):
		return jobPage{}, fmt.Errorf("%w %q: it has forgotten the job, or never had it", errNoJob, id)
	case isOpen:
		page.seen() // under the lock, so that follow cannot drop the page as unseen now
		return page, nil
	case len(p.open) == maxOpen:
		return jobPage{}, fmt.Errorf(
			"the pages of %d jobs are open, the most at once: close one and wait a minute", maxOpen)
	}
	return p.openPage(&job)
}

// openPage begins to follow a job. Called under the lock.
func (p *GatePages) openPage(report *gate.JobReport) (_ jobPage, err error) {
	if p.follower == nil {
		if p.follower, err = p.startClient(); err != nil {
			return jobPage{}, err
		}
	}
	job, err := observe.Attach(p.follower, report.Status)
	if err != nil {
		return jobPage{}, err
	}
	job.Name, job.Started = report.Name, time.Now().Add(-p.age(&report.Status))
	page := jobPage{Page: NewPage(Result(job.Document)), owner: report.Owner, team: report.Team}
	page.isBelowGateList = true // the page is reached from the gate's list of jobs
	loaded := make(chan struct{})
	if report.Status.State.Terminal() {
		page.loaded = loaded
	}
	p.open[report.Status.Job] = page
	go p.follow(report.Status.Job, job, page.Page, loaded)
	return page, nil
}

// age returns the time since a job was accepted. The elapsed time in the status is not enough, because it stops when
// the job ends.
func (p *GatePages) age(status *protocol.JobStatus) time.Duration {
	if status.State.Terminal() {
		for _, ended := range p.gate.EndedJobs() {
			if ended.ID == status.Job {
				return ended.Age
			}
		}
	}
	return status.Elapsed
}

// follow gives a page the job's result. It forgets the page when nobody looks at it any more, or if there will be no
// result: the next request then learns what has become of the job.
func (p *GatePages) follow(id string, job *observe.Job, page *Page, loaded chan<- struct{}) {
	ctx, cancel := context.WithCancel(p.lifetime)
	defer cancel()
	go func() {
		defer close(loaded)
		if job.Wait(ctx) != nil {
			cancel()
			return
		}
		if d := job.Document(); d.Complete { // An incomplete result may still be revised.
			page.End(d)
		}
	}()
	ticker := time.NewTicker(maxUnseen / 6)
	defer ticker.Stop()
	for forgotten := false; !forgotten; {
		select {
		case <-ctx.Done():
		case <-ticker.C:
		}
		p.mu.Lock()
		forgotten = ctx.Err() != nil || page.unseen() > maxUnseen
		if forgotten {
			job.Close() // under the lock, or a new page of the job would reuse this session
			delete(p.open, id)
		}
		p.mu.Unlock()
	}
}
