package nodecmd

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAGateOnAllInterfacesUsesItsHostNameAsItsAddress(t *testing.T) {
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

func TestListeningBeyondLoopbackNeedsACertificateOrTheInsecureFlag(t *testing.T) {
	t.Parallel()
	for _, listen := range []string{"127.0.0.1:7400", "[::1]:7400", "localhost:7400"} {
		require.NoError(t, exposureFlags{}.checkListen(listen, false))
	}
	for _, listen := range []string{"0.0.0.0:7400", ":7400", "[::]:7400", "10.0.0.1:7400", "gate-1:7400"} {
		require.ErrorContains(t, exposureFlags{}.checkListen(listen, false), "windtunnel token manager")
		require.NoError(t, exposureFlags{}.checkListen(listen, true))
		require.NoError(t, exposureFlags{Insecure: true}.checkListen(listen, false))
	}
}

// Without --open-pages, a gate's web pages need no login only if the gate has no certificate, and everybody who reaches
// the pages also reaches the gate's own port.
func TestPagesAreNoMoreOpenThanTheGate(t *testing.T) {
	t.Parallel()
	const local, public = "127.0.0.1:7400", "0.0.0.0:7400"
	for _, c := range []struct {
		listen, pages          string
		hasCertificate, isOpen bool
	}{
		{local, "8090", false, true}, {local, ":8090", false, false}, {public, ":8090", false, true},
		{local, "8090", true, false}, {public, "8090", true, false}, {public, ":8090", true, false},
	} {
		require.Equal(t, c.isOpen, pagesFlag{}.arePagesPublic(c.listen, c.pages, c.hasCertificate), "%+v", c)
		require.True(t, pagesFlag{OpenPages: true}.arePagesPublic(c.listen, c.pages, c.hasCertificate))
	}
}
