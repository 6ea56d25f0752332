package protocol

import "fmt"

// Edition is the edition of jobs that nodes of this release understand. They report it when they register, and gates
// when a job is submitted. Nodes ignore fields that they do not know, so a job must not be given to a node of a lower
// edition than it needs: it would send another load than the job says.
//
//	5  the jobs of release cd3ad208
const Edition = 5

// MinEdition is the edition of the last release. A cluster upgrades from one release to the next, so a node of a lower
// edition is refused.
const MinEdition = 5

// lastRelease is the release whose nodes work with these.
const lastRelease = "cd3ad208"

// Unsupported returns the error with which a node from before the last release is refused. node names it, such as
// "worker w1".
func Unsupported(node string) error {
	return fmt.Errorf("%s runs a release of windtunnel before %s: upgrade all nodes to %[2]s first, one release at a "+
		"time, or stop the cluster and start all nodes with this release", node, lastRelease)
}

// Needs returns the edition that a node needs to run all workflows of the job.
func (m *JobSpec) Needs() (edition uint32) {
	for i := range m.Workflows {
		needed, _ := m.Workflows[i].Needs()
		edition = max(edition, needed)
	}
	return edition
}

// Needs returns the edition that a node needs to run the workflow. Above MinEdition, key is the key of a job file that
// a node of a lower edition would ignore.
func (m *WorkflowSpec) Needs() (edition uint32, key string) {
	return MinEdition, ""
}
