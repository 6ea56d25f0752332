package gateconfig

import "github.com/windtunnel/windtunnel/core/protocol"

// Policy says what clients may do. Any task may call it, and it must not wait.
//
// A job stays with the group for which it was submitted. A policy in which clients can move to another group should
// also have the method GroupRights(group string) (rights Rights, known bool), which gives the budget for a change of
// such a job's rate. Without it, the present rights of the job's client apply.
type Policy interface {
	Rights(client string) Rights
}

// Rights are what a client may do in a cluster with certificates.
type Rights struct {
	// Group names the client's group. The client sees and cancels all jobs of the group, and shares a budget and turns
	// in the queue with the other members.
	Group string
	// All is true for operators, who see and cancel all jobs.
	All bool
	// MaxPriority is the highest priority that the client's jobs may have: 0 to protocol.MaxPriority.
	MaxPriority uint32
	// Jobs and Rate are the budget of the group: the number of its jobs that have not ended, and the requests or
	// iterations a second that these jobs plan. 0: no bound.
	Jobs, Rate uint32
	// Datacenters lists the datacenters that the client's jobs may name, and is the default for jobs that name none;
	// nil: all.
	Datacenters []string
	// Check may refuse a job for a reason that the other fields do not cover; nil allows every job. It may also change
	// the job to add restrictions, and the job then runs with these changes.
	Check func(*protocol.JobSpec) error
}

// Sharing is what clients may do with jobs that other clients have submitted. Each level includes the lower levels.
type Sharing uint8

// The levels.
const (
	ShareNothing Sharing = iota // clients can neither see nor cancel other clients' jobs
	ShareLook                   // clients can follow such jobs, and see their status
	ShareCancel                 // clients can cancel such jobs, and change their load
)
