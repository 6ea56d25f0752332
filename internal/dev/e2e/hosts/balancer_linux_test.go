package hosts

import (
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// TestBalancer is not a test but a program that other tests start: a TCP load balancer without affinity. Its arguments
// are the backends. Its health check is passive: if a backend accepts no connection, one client loses its connection,
// and the backend gets no further clients.
func TestBalancer(t *testing.T) {
	backends := need.Arguments(t)
	listener, err := net.Listen("tcp", gatePort)
	require.NoError(t, err)
	random := rand.New(rand.NewPCG(1, 1))
	for len(backends) > 0 {
		front, err := listener.Accept()
		require.NoError(t, err)
		i := random.IntN(len(backends))
		back, err := net.DialTimeout("tcp", backends[i], 3*time.Second)
		if err != nil {
			front.Close()
			backends = slices.Delete(backends, i, i+1)
			continue
		}
		go forward(front, back)
		go forward(back, front)
	}
}

func forward(from, to net.Conn) {
	defer to.Close()
	io.Copy(to, from)
}
