package gate

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// ownerOf returns the name to which a job of this peer belongs; without certificates it is empty.
func ownerOf(peer *core.Peer) string {
	if peer == nil {
		return ""
	}
	return peer.Name
}

// owner is who a job belongs to.
type owner struct {
	client string // empty if the cluster had no certificates
	team   string // the client's team at submission; empty if the gate had no policy, or did not record the team
}

// groupOf returns the team (the policy's group) to which a job belongs. A job stays with its team when its client moves
// to another team.
func (c *Config) groupOf(o owner) string {
	if c.Policy != nil && o.team != "" {
		return o.team
	}
	return c.rightsOf(o.client).Group
}

// belongsTo reports whether a job with owner o belongs to a client or to the client's team. It is also true if either
// client name is empty, which means that the job or the request was made without certificates.
func (c *Config) belongsTo(o owner, client string) bool {
	if o.client == "" || client == "" || o.client == client {
		return true
	}
	group := c.groupOf(o)
	return group != "" && group == c.rightsOf(client).Group
}

// permit returns an error if a peer may not use a job in a way that needs the given level of sharing. Everybody may use
// jobs from before the cluster had certificates, and gates may use all jobs.
func (c *Config) permit(o owner, peer *core.Peer, needed Sharing) error {
	switch {
	case peer == nil, peer.Role != "client", c.SharedJobs >= needed,
		c.belongsTo(o, peer.Name), c.rightsOf(peer.Name).All:
		return nil
	case c.Policy == nil:
		return rpc.Errorf(rpc.NotPermitted, "the job belongs to %s: the gate's --shared-jobs would have to allow it",
			o.client)
	}
	return rpc.Errorf(rpc.NotPermitted, "the job belongs to %s, and %s is neither of the same team nor an "+
		"operator by the gate's policy", o.client, peer.Name)
}
