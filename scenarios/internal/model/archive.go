package model

import (
	"cmp"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Archived is what a gate has given its archive of a job.
type Archived struct {
	Name, Owner, Team string
	Started           time.Time
	Status            protocol.JobStatus
	Result            *protocol.JobResult // the last result in its pushes, or nil
}

// HasArchive says that the gates store results.
func (m *Model) HasArchive() { m.locked(func() { m.hasArchive = true }) }

// Archive records a result that a gate has stored.
func (m *Model) Archive(node string, a Archived) {
	m.locked(func() {
		j := m.job(a.Status.Job)
		j.archived = append(j.archived, clientReceipt[Archived]{a, m.faults.now(), m.eventNow(node)})
	})
}

// checkArchived requires that the archive gets a job as it was submitted and as it has ended. In a calm run, it must
// get each result that a client has.
func (j *job) checkArchived() (first error) {
	var newest uint64
	for _, a := range j.archived {
		first = earliest(first, wrap("in the archive", a.arrivedIn.blame(j.checkRecord(&a.value))))
		if a.value.Result != nil {
			newest = max(newest, a.value.Result.Revision)
		}
	}
	for _, r := range j.results() {
		isDue := j.model.hasArchive && j.faults.isFaultFree() && j.faults.netElapsed(r.at, j.faults.now()) > maxLag
		if isDue && newest < r.value.Revision {
			first = earliest(first, r.arrivedIn.blame(fmt.Errorf("the archive lacks its result %d", r.value.Revision)))
		}
	}
	return first
}

func (j *job) checkRecord(a *Archived) error {
	if a.Result == nil {
		return fmt.Errorf("it is %v, and has no result", a.Status.State)
	}
	s := j.submitted
	err := cmp.Or(equal("its name", a.Name, j.spec.Name), equal("its state", a.Status.State, a.Result.State),
		j.checkResult(a.Result))
	if !s.response.Known { // Otherwise another submission may have brought the criteria.
		err = cmp.Or(err, equal("its criteria", a.Status.Criteria, j.spec.Criteria))
	}
	if j.model.shape.Certificates {
		err = cmp.Or(err, equal("its owner", a.Owner, s.by.name))
	}
	if j.gate.Policy != nil && j.model.shape.Certificates && !s.changedTeam {
		err = cmp.Or(err, equal("its team", a.Team, s.rights.Group))
	}
	if j.faults.isFaultFree() {
		started := stats.At(a.Started).Sub(j.faults.epoch)
		err = cmp.Or(err, checkRange("its start", started, s.began-maxLag, s.ended+maxLag))
	}
	return err
}
