package nodecmd

import (
	"errors"
	"fmt"

	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/livefile"
	"github.com/windtunnel/windtunnel/internal/loadtest/policy"
)

// clientFlags say what clients may do, in a cluster with certificates.
type clientFlags struct {
	SharedJobs string `help:"What clients may do with jobs of others: none, look, cancel." default:"none"`
	ClientJobs uint32 `help:"Jobs of a client that may run or wait at once; 0 for any number." default:"0"`
	ClientRate uint32 `help:"Requests a second that jobs of a client may plan; 0 for any number." default:"0"`
	Policy     string `help:"Teams, and what each may do, instead of these flags. It may change." placeholder:"FILE"`
}

func (f clientFlags) isSet() bool { return f != clientFlags{SharedJobs: "none"} }

// apply sets in config what clients may do. It returns the policy file, or nil without --policy.
func (f clientFlags) apply(config *gate.Config) (*livefile.File[*policy.Policy], error) {
	sharing, known := map[string]gate.Sharing{
		"none": gate.ShareNothing, "look": gate.ShareLook, "cancel": gate.ShareCancel,
	}[f.SharedJobs]
	if !known {
		return nil, fmt.Errorf("--shared-jobs is %q, must be none, look or cancel", f.SharedJobs)
	}
	config.SharedJobs, config.ClientJobs, config.ClientRate = sharing, f.ClientJobs, f.ClientRate
	if f.Policy == "" {
		return nil, nil
	}
	if (f != clientFlags{SharedJobs: "none", Policy: f.Policy}) {
		return nil, errors.New("--policy says what clients may do: leave out --shared-jobs, --client-jobs and " +
			"--client-rate")
	}
	file, err := livefile.Read(f.Policy, func(text []byte) (*policy.Policy, error) {
		return policy.Parse(f.Policy, text)
	})
	if err != nil {
		return nil, fmt.Errorf("--policy: %w", err)
	}
	config.Policy = livePolicy{file}
	return file, nil
}

// livePolicy is a gate.Policy that follows the current content of the policy file.
type livePolicy struct {
	file *livefile.File[*policy.Policy]
}

// Rights implements gate.Policy.
func (p livePolicy) Rights(client string) gate.Rights { return p.file.Value().Rights(client) }

// GroupRights returns the rights of a team, and whether the team is known. It is an optional method of gate.Policy.
func (p livePolicy) GroupRights(team string) (gate.Rights, bool) {
	return p.file.Value().TeamRights(team)
}

// errClientsUnknown is returned for flags that only make sense with certificates.
var errClientsUnknown = exitcode.With(exitcode.Usage,
	errors.New("--policy, --shared-jobs, --client-jobs and --client-rate "+
		"need certificates, by which clients are known: --authority or --tls-cert"))
