package runserver

import (
	"cmp"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

const (
	maxTestCPU = time.Second // A test that takes longer gains little, and might be given up on a busy machine.

	firstAudit   = 8    // the first served run of a test that is repeated although it shows nothing new
	maxAuditGap  = 1024 // served runs between two of those
	maxConfirmed = 256  // keys of failures that are remembered for a test; others are repeated each time
)

// history is what the runs of a test have shown.
type history struct {
	processes, served int           // runs
	startCPU          time.Duration // of all those processes
	long              bool          // the latest one has exceeded maxTestCPU
	memory            uint64        // the most that a start has used
	usesClock         bool          // a start has
	obstacle          string        // why it is not served; empty if nothing is known

	audited   int // the value of served at the latest audit
	confirmed map[string]bool
}

// servable reports whether the next run may be served. The first one never is: a new process finds obstacles safely.
func (h *history) servable() bool { return h.processes > 0 && h.obstacle == "" && !h.long }

// history needs the lock.
func (p *Pool) history(test Test) *history {
	if p.tests == nil {
		p.tests = map[Test]*history{}
	}
	if p.tests[test] == nil {
		p.tests[test] = &history{confirmed: map[string]bool{}}
	}
	return p.tests[test]
}

// Observe learns from a run in a new process, which has taken some CPU time in all.
func (p *Pool) Observe(test Test, results shm.Results, cpu time.Duration) {
	if results.Started == 0 {
		return
	}
	start := results.Start
	if results.Blocked > 0 {
		start.Obstacle = cmp.Or(start.Obstacle, shm.ObstacleThread)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.history(test)
	h.processes++
	h.startCPU += time.Duration(start.CPU)
	h.long = cpu-time.Duration(start.CPU) > maxTestCPU
	h.memory, h.usesClock = max(h.memory, start.Memory), h.usesClock || start.Clock != 0
	h.obstacle = cmp.Or(h.obstacle, obstacleTexts[start.Obstacle])
}

// NeedsRepeat reports whether a served run must be compared with a new process: if its failure has a key that is not
// confirmed yet, and now and then as an audit. The key of a run that has passed is empty.
func (p *Pool) NeedsRepeat(test Test, key string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.history(test)
	if h.served >= max(firstAudit, min(firstAudit*h.audited, h.audited+maxAuditGap)) {
		h.audited = h.served
		return true
	}
	return key != "" && !h.confirmed[key]
}

// Confirm notes that a new process has repeated a served run with the key of a failure.
func (p *Pool) Confirm(test Test, key string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if h := p.history(test); len(h.confirmed) < maxConfirmed {
		h.confirmed[key] = true
	}
}

// Cost is what the starts of a binary have cost.
type Cost struct {
	Processes, Served int           // runs
	CPU               time.Duration // of the starts of those processes
	Obstacle          string        // why the excluded test with the most processes is not served, if there is one
}

// Cost sums up the tests of a binary.
func (p *Pool) Cost(binary string) (c Cost) {
	p.mu.Lock()
	defer p.mu.Unlock()
	most := 0
	for test, h := range p.tests {
		if test.Binary != binary {
			continue
		}
		c.Processes, c.Served, c.CPU = c.Processes+h.processes, c.Served+h.served, c.CPU+h.startCPU
		if h.obstacle != "" && cmp.Or(cmp.Compare(h.processes, most), cmp.Compare(h.obstacle, c.Obstacle)) > 0 {
			most, c.Obstacle = h.processes, h.obstacle
		}
	}
	return c
}
