package policy

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

func TestEveryHostOfAJobMustBeATargetOfItsTeam(t *testing.T) {
	p, err := Parse("policy.yaml", []byte("teams: {ads: {clients: [tom], targets: [ads.test]}}"))
	require.NoError(t, err)
	jobTo := func(target load.Target) *protocol.JobSpec {
		target.URL = "http://ads.test/"
		return &protocol.JobSpec{Workflows: []protocol.WorkflowSpec{{Target: target}}}
	}
	for host, target := range map[string]load.Target{
		"proxy.test": {Proxy: "http://proxy.test:3128"},
		"login.test": {RedirectHosts: []string{"login.test"}},
		"127.0.0.1":  {Resolve: []string{"ads.test:80:127.0.0.1"}},
	} {
		require.ErrorContains(t, p.Rights("tom").Check(jobTo(target)), "may not send load to "+host)
	}
	spec := jobTo(load.Target{Allowed: []string{"other.test"}})
	require.NoError(t, p.Rights("tom").Check(spec))
	require.Equal(t, []string{"ads.test"}, spec.Workflows[0].Target.Allowed, "workers check each connection")
}
