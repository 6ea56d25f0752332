package gate

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// changeJob handles a client's request to change the load of a running job.
func (t *term) changeJob(_ core.Address, in *protocol.Change, r rpc.Responder) {
	switch d := t.findFor(r, in.Job, protocol.MethodChange); {
	case d == nil:
	case in.Key == 0:
		r.Fail(rpc.Errorf(rpc.Invalid, "change of %s: it has no key", in.Job))
	default:
		admit := func(spec *protocol.JobSpec) error { return t.admitChange(d, spec) }
		d.request(job.Change{Change: in, Admit: admit}, r)
	}
}

// admitChange returns an error if the changed job would exceed the rate budget of its owner. Otherwise it reserves the
// new rate at once, so that two jobs cannot both take the rest of the budget.
func (t *term) admitChange(d *driver, spec *protocol.JobSpec) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	rights, wanted := t.config.rightsOfJob(d.owner), highestRate(*spec)
	// d.Group is the group of clients to which the job's owner belongs. Its members share one budget.
	_, all := t.usage(d.Group)
	others := all - d.highestRate()
	if d.Group != "" && rights.Rate > 0 && wanted > d.highestRate() && others+wanted > float64(rights.Rate) {
		return rpc.Errorf(rpc.NotPermitted, "the jobs of %s would plan %s, and %d a second are allowed %s", d.Group,
			rateText(others+wanted), rights.Rate, t.config.limitText("--client-rate"))
	}
	d.admittedRate = wanted
	return nil
}
