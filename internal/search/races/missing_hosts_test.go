package races

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
)

func TestExternalHostsWithoutAFakeAreReported(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("app.py", []byte(`post("http://pay.test/charge")`), 0o600))
	m := missingHosts{env: []string{"SMTP=mail:80"}}
	for _, host := range []string{"pay.test", "pay.test", "mail", "computed.test", "late.test"} {
		m.addDial(dial{shm.AddressOf(host), 80})
	}
	m.addRefusals([]string{"refused look-up of a.invalid", shm.NotSimulated + "mincore"})
	var named []string
	for _, gap := range m.gaps(journey.Settings{Nodes: []string{"late.test"}}) {
		named = append(named, gap.What)
	}
	require.Equal(t, []string{
		"calls that leave the simulation: refused look-up of a.invalid", "calls to mail:80, which has no stand-in",
		"calls to pay.test:80, which has no stand-in", "calls to port 80 of a host without a stand-in",
	}, named)
}

func TestAProgramThatTheServiceStartsIsNotReportedAsAMissingHost(t *testing.T) {
	var m missingHosts
	m.addRefusals([]string{"program /usr/bin/xdg-open"})
	require.NotContains(t, m.gaps(journey.Settings{})[0].Remedy, "--node")
}
