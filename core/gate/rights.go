package gate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// groupPolicy has the optional method of a Policy.
type groupPolicy interface {
	GroupRights(group string) (rights Rights, known bool)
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

func mayUse(r *Rights, datacenter string) bool {
	return r.Datacenters == nil || slices.Contains(r.Datacenters, datacenter)
}

// checkRights returns why a client with these rights may not submit a job at all.
func checkRights(r *Rights, spec *protocol.JobSpec) error {
	if spec.Priority > r.MaxPriority {
		return rpc.Errorf(rpc.NotPermitted, "the job has priority %d, and %s may have at most %d", spec.Priority,
			r.Group, r.MaxPriority)
	}
	for _, datacenter := range spec.Datacenters {
		if !mayUse(r, datacenter) {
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
