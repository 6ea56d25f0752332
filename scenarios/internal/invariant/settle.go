package invariant

import "time"

// settleRetries is how many calls in a row may have to be repeated after a fault: a node finds its peer, and the news
// passes from the gate to a manager, to a worker and back.
const settleRetries = 4

// SettleTime returns how long after its last fault the cluster is where it would be without faults. A retry is the
// timeout of a call, and the longest wait before the next one. Several gates also wait for a lease to end.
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
// until that one has certainly stopped.
func (a *Audit) LossTime() time.Duration { return a.givenUpAfter() + a.earlierLeaders() }
