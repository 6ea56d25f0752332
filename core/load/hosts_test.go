package load_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestResolveOverridesTheAddressOfAHostAndPort(t *testing.T) {
	target := load.Target{Resolve: []string{"Shop.example:443:10.0.0.7", "a:80:[::1]"}}
	for address, want := range map[string]string{
		"shop.example:443": "10.0.0.7:443", "shop.example:80": "shop.example:80", "A:80": "[::1]:80",
	} {
		require.Equal(t, want, target.ConnectTo(address))
	}
}

func TestMistakesInHostsAreExplained(t *testing.T) {
	for want, change := range map[string]func(*load.Target){
		"like shop.example:443:10.0.0.7": func(t *load.Target) { t.Resolve = []string{"shop.example:10.0.0.7"} },
		"HOST:PORT:ADDRESS":              func(t *load.Target) { t.Resolve = []string{"a:443:b"} },
		"proxy: (given): want like":      func(t *load.Target) { t.Proxy = "ann:secret@proxy:3128" },
		"the name of a host":             func(t *load.Target) { t.RedirectHosts = []string{"https://a"} },
	} {
		target := load.Target{Method: "GET", URL: "http://h/", Timeout: time.Second}
		change(&target)
		require.ErrorContains(t, target.Validate(), want)
	}
}

func TestHostsListsEveryDestination(t *testing.T) {
	target := load.Target{Iteration: &load.Iteration{Steps: []load.Step{
		{Target: load.Target{URL: "http://a.test:81/", Proxy: "http://ann:s@b.test:3128"}},
		{Target: load.Target{URL: "http://c.test", RedirectHosts: []string{"d.test"}}},
		{Target: load.Target{Resolve: []string{"c.test:80:[::1]"}}},
	}}}
	require.Equal(t, []string{"a.test", "b.test", "c.test", "d.test", "::1"}, target.Hosts())
}
