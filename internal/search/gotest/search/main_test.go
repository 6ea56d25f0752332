package search

import (
	"testing"

	"github.com/windtunnel/windtunnel/internal/process/firewall"
)

// The first check of the firewall leaves a thread in a system call, which would stop the clock of a synctest bubble.
func TestMain(m *testing.M) {
	_ = firewall.Check() // The tests also pass without a firewall.
	m.Run()
}
