package gate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// Policy says what clients may do. Any task may call it, and it must not wait.
//
// A job stays with the group for which it was submitted. A policy in which clients can move to another group should
// also have the method GroupRights(group string) (rights Rights, known bool), which gives the budget for a change of
// such a job's rate. Without it, the present rights of the job's client apply.
type Policy interface {
	Rights(client string) Rights
}

// groupPolicy has the optional method of a Policy.
type groupPolicy interface {
	GroupRights(group string) (rights Rights, known bool)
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

// rightsOf returns the rights of a client. Without a policy, each client is a group of its own. The client's name is
// empty if the cluster has no certificates.
func (c *Config) rightsOf(client string) Rights {
	if c.Policy != nil && client != "" {
		return c.Policy.Rights(client)
	}
	return Rights{Group: client, MaxPriority: protocol.MaxPriority, Jobs: c.ClientJobs, Rate: c.ClientRate}
}

// rightsOfJob returns the rights that apply to an accepted job.
func (c *Config) rightsOfJob(o owner) Rights {
	if policy, is := c.Policy.(groupPolicy); is {
		if rights, known := policy.GroupRights(o.team); known {
			return rights
		}
	}
	return c.rightsOf(o.client)
}

func (r *Rights) mayUse(datacenter string) bool {
	return r.Datacenters == nil || slices.Contains(r.Datacenters, datacenter)
}

// check returns why a client with these rights may not submit a job at all.
func (r *Rights) check(spec *protocol.JobSpec) error {
	if spec.Priority > r.MaxPriority {
		return rpc.Errorf(rpc.NotPermitted, "the job has priority %d, and %s may have at most %d", spec.Priority,
			r.Group, r.MaxPriority)
	}
	for _, datacenter := range spec.Datacenters {
		if !r.mayUse(datacenter) {
			return rpc.Errorf(rpc.NotPermitted, "%s may not use datacenter %s, only %s", r.Group, datacenter,
				strings.Join(r.Datacenters, ", "))
		}
	}
	if r.Check != nil {
		if err := r.Check(spec); err != nil {
			return rpc.Errorf(rpc.NotPermitted, "%v", err)
		}
	}
	return nil
}

// limitText tells the user where a bound of a client's budget is configured.
func (c *Config) limitText(flag string) string {
	if c.Policy != nil {
		return "by the gate's policy"
	}
	return fmt.Sprintf("for a client (gate %s)", flag)
}
