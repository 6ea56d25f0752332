package generate

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Policy is a gate.Policy of two teams. The first two clients begin in the first team.
type Policy struct {
	// Moved puts the second client into the other team.
	Moved bool

	teams    [2]gateconfig.Rights
	operator bool // whether the third client is an operator
}

// NewPolicy draws the rights of the teams.
func NewPolicy(r *check.Run) *Policy {
	p := &Policy{operator: check.Draw(r, "c3 is an operator", false, true)}
	for i, name := range []string{"red", "blue"} {
		team := &p.teams[i]
		team.Group, team.MaxPriority = name, check.Draw(r, name+" has priorities to", uint32(protocol.MaxPriority), 5)
		team.Jobs, team.Rate = Budget(r, name)
		team.Datacenters = check.Draw(r, name+" may use", nil, nil, nil, []string{topo.Datacenter(0)})
		if check.Draw(r, name+" has allowed targets", false, true) {
			team.Check = restrict
		}
	}
	return p
}

// OpenPolicy returns a Policy whose teams have no limits.
func OpenPolicy() *Policy {
	return &Policy{teams: [2]gateconfig.Rights{{Group: "red"}, {Group: "blue"}}}
}

// Budget draws the number of jobs and the rate that a client or team may have.
func Budget(r *check.Run, of string) (jobs, rate uint32) {
	return check.Draw(r, of+" has jobs", uint32(0), 0, 1, 2), check.Draw(r, of+" has a rate of", uint32(0), 48, 64, 100)
}

// restrict refuses a job that names the forbidden host, and limits every other job to the host "shop".
func restrict(spec *protocol.JobSpec) error {
	for i := range spec.Workflows {
		t := &spec.Workflows[i].Target
		if strings.Contains(t.URL, Forbidden) {
			return errors.New("its target is not allowed")
		}
		t.Allowed = []string{"shop"}
	}
	return nil
}

// Rights implements gate.Policy.
func (p *Policy) Rights(client string) gateconfig.Rights {
	if client == topo.Prober {
		return gateconfig.Rights{Group: client}
	}
	if client == topo.Client(0) || client == topo.Client(1) && !p.Moved {
		return p.teams[0]
	}
	rights := p.teams[1]
	rights.All = p.operator && client == topo.Client(2) // an operator sees and cancels all jobs
	return rights
}

// GroupRights returns the rights of a team. It is the optional method of a gate.Policy.
func (p *Policy) GroupRights(group string) (rights gateconfig.Rights, known bool) {
	i := slices.IndexFunc(p.teams[:], func(r gateconfig.Rights) bool { return r.Group == group })
	return p.teams[max(i, 0)], i >= 0
}

// Results is a fixed gate.Results with jobs that ended before the run. They cover all three clients, and two job names.
type Results struct{}

// List implements gate.Results.
func (Results) List() ([]protocol.KeptResult, error) {
	return []protocol.KeptResult{
		{Job: "k1", Name: "daily", Owner: topo.Client(2), Team: "blue"},
		{
			Job: "k2", Name: "weekly", Owner: topo.Client(0), Team: "red", State: "PARTIAL", Code: 4, Started: 1 << 60,
			Elapsed: time.Minute, Requests: 600, Errors: 5, Interrupted: 2, P50: time.Millisecond, P99: time.Second,
		},
		{Job: "k3", Name: "daily", Owner: topo.Client(1), Team: "red"},
		{Job: "k4", Name: "daily", Owner: topo.Client(0), Team: "red"},
	}, nil
}

// Read implements gate.Results. The file of the last job needs two messages.
func (r Results) Read(job string) (file []byte, kept protocol.KeptResult, ok bool) {
	all, _ := r.List()
	for i, kept := range all {
		if kept.Job == job {
			return bytes.Repeat([]byte(job+" "), 1+i/3*core.DefaultMessageLimit/11), kept, true
		}
	}
	return nil, kept, false
}
