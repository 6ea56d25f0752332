package policy

import (
	"crypto/sha256"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// shops is a policy file with two teams. It begins with a byte order mark.
const shops = "\ufeff" + `
operators: ann
teams:
  shop:
    clients: [ben, "ci-*"]
    datacenters: [dc-a]
    targets: ["*.shop.example", 10.20.0.0/16]
    max_priority: 5
    jobs: 3
    rate: 2000/s
  ads:
    clients: [ci-ads, eva, ann]
`

func TestWhatClientsMayDo(t *testing.T) {
	p, err := Parse("policy.yaml", []byte(shops))
	require.NoError(t, err)
	for client, group := range map[string]string{
		"ben": "shop", "ci-7": "shop", "ci-ads": "ads", "eva": "ads", "ann": "ads",
	} {
		rights := p.Rights(client)
		require.Equal(t, group, rights.Group, client)
		// All is the right of operators to see and cancel all jobs.
		require.Equal(t, client == "ann", rights.All, client)
	}
	ben := p.Rights("ben")
	require.Equal(t, []string{"dc-a"}, ben.Datacenters)
	require.Equal(t, [3]uint32{5, 3, 2000}, [3]uint32{ben.MaxPriority, ben.Jobs, ben.Rate})
	require.Equal(t, uint32(protocol.MaxPriority), p.Rights("eva").MaxPriority)
	require.EqualError(t, p.Rights("eve").Check(nil), "client eve is in no team of the gate's policy")

	for url, allowed := range map[string]bool{
		"https://www.shop.example/cart": true, "https://SHOP.example/": false, "http://10.20.1.2:80/": true,
		"http://10.21.1.2/": false, "http://shop.example.evil.example/": false, "http://[::1]/": false,
	} {
		job := &protocol.JobSpec{Workflows: []protocol.WorkflowSpec{{Target: load.Target{URL: url}}}}
		require.Equal(t, allowed, ben.Check(job) == nil, url)
	}
}

func TestMistakesInAPolicyAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "neither teams nor operators",
		"team: {}":                              "policy.yaml:1:7: team: unknown; there are operators, teams",
		"teams: {a: {jobs: 3}}":                 "teams.a: must have clients",
		"teams: [a]":                            "teams: must have keys with values",
		"teams: {a: {clients: []}}":             "teams.a.clients: is empty",
		"teams: {a: {clients: [x], member: y}}": "teams.a.member: unknown",
		"teams: {a: {clients: [x], max_priority: 10}}":       `"10", must be a number up to 9`,
		"teams: {a: {clients: [x], rate: fast}}":             `"fast", must be a number`,
		"teams: {a: {clients: [x], targets: ['http://x/']}}": "without a port",
		"teams: {a: {clients: [x]}, b: {clients: [x]}}":      "x is in team a already",
		"operators: [ann\nteams:":                            "policy.yaml:",
		"operators: a\nlogins: {a: a-password}":              "logins.a: must be sha256: and the 64 digits",
		"operators: a\nlogins: {a: 'sha256:12ab'}":           "logins.a: must be sha256:",
		"operators: a\nlogins: [a]":                          "logins: must have keys with values",
	} {
		_, err := Parse("policy.yaml", []byte(text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestAClientNamedLikeATeamIsNotAMember(t *testing.T) {
	p, err := Parse("policy.yaml", []byte(shops))
	require.NoError(t, err)
	require.NotEqual(t, "shop", p.Rights("shop").Group)
	shop, known := p.TeamRights("shop")
	require.True(t, known)
	require.EqualValues(t, 2000, shop.Rate)
}

func TestALoginNeedsItsOwnLongPassword(t *testing.T) {
	const long = "0123456789abcdef"
	p, err := Parse("policy.yaml", fmt.Appendf([]byte(shops), "logins: {ben: 'sha256:%x', eva: 'sha256:%x'}",
		sha256.Sum256([]byte(long)), sha256.Sum256([]byte("short"))))
	require.NoError(t, err)
	require.True(t, p.Logins().Accepts("ben", long))
	for client, password := range map[string]string{"ben": long + "x", "eva": "short", "ann": long, "": ""} {
		require.False(t, p.Logins().Accepts(client, password), client)
	}
}

// The policy file of an earlier release, which has every key of that release, must still be readable.
func TestAPolicyOfTheReleasedVersionIsRead(t *testing.T) {
	text, err := os.ReadFile("../../../testdata/released/dec3f642/policy.yaml")
	require.NoError(t, err)
	p, err := Parse("policy.yaml", text)
	require.NoError(t, err)
	shop := p.Rights("ci-shop-1")
	require.Error(t, shop.Check(&protocol.JobSpec{Workflows: []protocol.WorkflowSpec{
		{Target: load.Target{URL: "http://ads.example/"}},
	}}))
	shop.Check = nil
	want := gate.Rights{Group: "shop", MaxPriority: 5, Jobs: 5, Rate: 2000, Datacenters: []string{"dc"}}
	require.Equal(t, want, shop)
	require.True(t, p.Rights("root").All)
	require.Nil(t, p.Logins(), "without logins, everybody may open the gate's web pages")
}
