//go:build tools

package growth

// The tests in testdata import these packages, but go mod tidy does not look there.
import (
	_ "github.com/windtunnel/windtunnel/load"
	_ "github.com/windtunnel/windtunnel/sim/cluster"
	_ "github.com/windtunnel/windtunnel/sim/ops"
	_ "github.com/windtunnel/windtunnel/sim/simtest"
)
