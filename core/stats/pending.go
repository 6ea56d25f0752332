package stats

import (
	"container/list"
	"sync"
)

// PendingJobs lists the jobs of one gate that have something to push, each once, in the order of their addition.
// It is safe for concurrent use.
//
// Deprecated: a gate no longer needs it, since each job pushes its own windows.
type PendingJobs struct {
	lock  sync.Mutex //simvet:allow leaf lock: nothing is called and nobody waits under it
	order list.List
	place map[string]*list.Element
}

// NewPendingJobs returns an empty list.
func NewPendingJobs() *PendingJobs { return &PendingJobs{place: map[string]*list.Element{}} }

// Add appends a job unless it is already listed, and reports whether it did.
func (p *PendingJobs) Add(job string) bool {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.place[job] != nil {
		return false
	}
	p.place[job] = p.order.PushBack(job)
	return true
}

// Remove removes a job from the list, if it is there.
func (p *PendingJobs) Remove(job string) {
	p.lock.Lock()
	defer p.lock.Unlock()
	if e := p.place[job]; e != nil {
		p.order.Remove(e)
		delete(p.place, job)
	}
}

// Take returns all listed jobs and empties the list. If the caller fails to process a job, it must add that job
// again; the others are unaffected.
func (p *PendingJobs) Take() []string {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.order.Len() == 0 {
		return nil
	}
	jobs := make([]string, 0, p.order.Len())
	for e := p.order.Front(); e != nil; e = e.Next() {
		jobs = append(jobs, e.Value.(string))
	}
	p.order.Init()
	clear(p.place)
	return jobs
}

// Len returns how many jobs are listed.
func (p *PendingJobs) Len() int {
	p.lock.Lock()
	defer p.lock.Unlock()
	return p.order.Len()
}
