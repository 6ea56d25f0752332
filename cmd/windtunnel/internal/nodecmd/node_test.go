package nodecmd

import (
	"bytes"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
)

func TestAGateThatListensEverywhereIsNamedByItsMachine(t *testing.T) {
	t.Parallel()
	machine, err := os.Hostname()
	require.NoError(t, err)
	for _, listen := range []string{"0.0.0.0:7400", "[::]:7400", ":7400"} {
		require.Equal(t, machine+":7400", addressOf(listen))
	}
	for _, listen := range []string{"127.0.0.1:7400", "[::1]:7400", "gate-1:7400", "0.0.0.0:0"} {
		require.Empty(t, addressOf(listen))
	}
}

func TestANodeThatOthersCanReachWithoutACertificateWarns(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		listen   string
		insecure bool
		want     string
	}{
		{"0.0.0.0:7400", false, "0.0.0.0:7400 is open to everybody who can reach it"},
		{":7400", false, "or --insecure if the network is private"},
		{"0.0.0.0:7400", true, ""}, {"127.0.0.1:7400", false, ""}, {"[::1]:7400", false, ""},
	} {
		var said bytes.Buffer
		(&nodeFlags{Insecure: c.insecure}).warnIfOpen(&remote.Process{Console: &console.Console{Err: &said}}, c.listen)
		require.Equal(t, c.want != "", said.Len() > 0, c.listen)
		require.Contains(t, said.String(), c.want)
	}
}
