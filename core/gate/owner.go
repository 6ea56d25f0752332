package gate

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// Sharing is what clients may do with jobs that others have submitted. Each level includes those before it.
type Sharing uint8

const (
	ShareNothing Sharing = iota // they can neither look at them nor cancel them
	ShareLook                   // they can follow them, and see their status
	ShareCancel                 // they can cancel them, and change their load
)

// ownerOf returns the name to which a job of this peer belongs; without certificates it is empty.
func ownerOf(peer *core.Peer) string {
	if peer == nil {
		return ""
	}
	return peer.Name
}

// isOwner reports whether a job of an owner belongs to a client. One of the names is empty if the job, or the request,
// is from a time when the cluster had no certificates.
func isOwner(owner, client string) bool { return owner == "" || client == "" || owner == client }

// permit returns why a peer may not use a job, if that needs this level of sharing. Everybody may use jobs from before
// the cluster had certificates, and gates may use all.
func (c *Config) permit(owner string, peer *core.Peer, needed Sharing) error {
	if peer == nil || owner == "" || owner == peer.Name || peer.Role != "client" || c.SharedJobs >= needed {
		return nil
	}
	if c.Policy == nil {
		return rpc.Errorf(rpc.NotPermitted, "the job belongs to %s: the gate's --shared-jobs would have to allow it",
			owner)
	}
	client, group := c.Policy.Rights(peer.Name), c.Policy.Rights(owner).Group
	if client.All || client.Group == group && group != "" {
		return nil
	}
	return rpc.Errorf(rpc.NotPermitted, "the job belongs to %s, and %s is neither of the same team nor an operator by "+
		"the gate's policy", owner, peer.Name)
}
