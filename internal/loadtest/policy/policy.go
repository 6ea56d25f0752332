// Package policy reads an operator's file about what clients of a gate may do.
//
//	operators: [ann]
//	teams:
//	  shop:
//	    clients: [ben, ci-shop-*]
//	    datacenters: [dc-a]
//	    targets: [shop.example.com, 10.20.0.0/16]
//	    max_priority: 5
//	    jobs: 5
//	    rate: 2000/s
//	logins:
//	  ben: sha256:HEX
//
// A team sees and cancels its own jobs, shares a budget, and takes turns with other teams. Operators see and cancel all
// jobs. A client that is neither in a team nor an operator may not submit jobs. With logins, the gate's pages ask for a
// password, and show a client only the jobs that it may see. docs/operating/security.md describes the file.
//
//simvet:outside it reads files
package policy

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/load/targets"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// Policy is the parsed content of a policy file. It is immutable.
type Policy struct {
	operators names
	teams     []team
	logins    *Logins
}

type team struct {
	clients names
	rights  gate.Rights
	targets *targets.Rules // nil allows all targets
	hosts   []string       // the list that targets were parsed from
}

// names is a list of client names. A name that ends with * matches all names with that prefix.
type names []string

func (n names) has(client string) bool {
	return slices.ContainsFunc(n, func(name string) bool {
		start, isPattern := strings.CutSuffix(name, "*")
		return name == client || isPattern && strings.HasPrefix(client, start)
	})
}

// Rights returns what a client may do. A client that matches the patterns of several teams belongs to the first of
// these teams, unless a team lists the client's exact name.
func (p *Policy) Rights(client string) gate.Rights {
	rights := gate.Rights{Group: client, MaxPriority: protocol.MaxPriority}
	if _, taken := p.TeamRights(client); taken {
		rights.Group = "client " + client // a client named like a team must not get that team's jobs
	}
	if t := p.teamOf(client); t != nil {
		rights = t.rights
	} else if !p.operators.has(client) {
		rights.Check = func(*protocol.JobSpec) error {
			return fmt.Errorf("client %s is in no team of the gate's policy", client)
		}
	}
	rights.All = p.operators.has(client) // operators see and cancel all jobs
	return rights
}

// TeamRights returns what the clients of a team may do.
func (p *Policy) TeamRights(name string) (rights gate.Rights, known bool) {
	i := slices.IndexFunc(p.teams, func(t team) bool { return t.rights.Group == name })
	if i < 0 {
		return rights, false
	}
	return p.teams[i].rights, true
}

// Logins returns who may open the gate's web pages. It is nil if everybody may.
func (p *Policy) Logins() *Logins { return p.logins }

func (p *Policy) teamOf(client string) *team {
	for _, has := range []func(names) bool{
		func(n names) bool { return slices.Contains(n, client) },
		func(n names) bool { return n.has(client) },
	} {
		if i := slices.IndexFunc(p.teams, func(t team) bool { return has(t.clients) }); i >= 0 {
			return &p.teams[i]
		}
	}
	return nil
}

// checkTargets restricts a job to the team's targets, which workers enforce for each connection. A job that names
// another host is refused at once, because that gives a clearer message than failing connections.
func (t *team) checkTargets(spec *protocol.JobSpec) error {
	for i := range spec.Workflows {
		target := &spec.Workflows[i].Target
		for _, host := range target.Hosts() {
			if !t.allows(host) {
				return fmt.Errorf("%s may not send load to %s by the gate's policy", t.rights.Group, host)
			}
		}
		target.Allowed = t.hosts
	}
	return nil
}

func (t *team) allows(host string) bool {
	if !t.targets.NeedsAddress(host) {
		return true
	}
	address, err := netip.ParseAddr(host)
	return err == nil && t.targets.Check(host, address) == nil
}
