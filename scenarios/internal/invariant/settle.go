package invariant

import "time"

// settleRetries is how many calls in a row may have to be repeated after a fault: one by which a node reconnects to its
// peer, and three that pass a message from the gate to a manager, to a worker and back.
const settleRetries = 4

// SettleTime returns how long the cluster may take to recover fully after its last fault. Each retry costs the timeout
// of a call plus the longest backoff. A cluster with several gates also waits for a lease to expire.
func (a *Audit) SettleTime() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	settle := settleRetries * max(a.retry, a.Gate.DispatchTimeout+a.Gate.RetryLongest)
	if a.Shape.Gates > 0 {
		settle += a.Gate.Lease * 3 / 2
	}
	return settle
}

// LossTime returns how much longer the cluster takes to settle if a worker may be lost: no other worker may take over
// until the lost worker has certainly stopped.
func (a *Audit) LossTime() time.Duration { return a.workerLossTimeout() + a.predecessorWait() }
