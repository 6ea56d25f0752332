package transport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// identity.id returns the number by which a peer is recognized when it reconnects. It combines the peer's certificate
// with the endpoint ID that the peer states in its hello.
func TestAPeerWithACertificateCannotImpersonateAnother(t *testing.T) {
	theirs := hello{endpoint: 7, name: "manager"}
	manager := identity{peer: &core.Peer{Name: "m", Role: "manager"}}
	again := identity{peer: &core.Peer{Name: "m", Role: "manager"}} // a renewed certificate
	client := identity{peer: &core.Peer{Name: "m", Role: "client"}}
	require.Equal(t, manager.id(theirs), again.id(theirs))
	require.NotEqual(t, manager.id(theirs), client.id(theirs))
	require.NotEqual(t, manager.id(theirs), manager.id(hello{endpoint: 8}))
	require.Equal(t, uint64(7), identity{}.id(theirs), "without a certificate, the ID is the one in the hello")
}
