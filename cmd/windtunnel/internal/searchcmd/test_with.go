package searchcmd

import (
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
)

// testServers has the flags of windtunnel test for tests that expect a database on localhost.
type testServers struct {
	With    []string `help:"Simulate a server on localhost: postgres, redis, or its URL." placeholder:"SERVER" sep:"none"`
	Env     []string `help:"With --with: set a variable; NAME alone passes a secret." placeholder:"NAME=VALUE" sep:"none"`
	Setup   string   `help:"With --with: a shell command that prepares the data, once." placeholder:"COMMAND"`
	Disturb []string `help:"With --with: inject cuts, slow-links, pauses or crashes." placeholder:"FAULT"`
}

func (t testServers) with() gotest.With {
	return gotest.With{Servers: t.With, Env: t.Env, Setup: t.Setup, Disturb: t.Disturb}
}

func (t testServers) validateServers(outside bool) error {
	if outside && t.with().IsSet() {
		return search.ErrOutside
	}
	return t.with().Validate()
}
