package transport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

func TestAPeerWithACertificateCannotImpersonateAnother(t *testing.T) {
	theirs := hello{endpoint: 7, name: "manager"}
	manager := identity{peer: &core.Peer{Name: "m", Role: "manager"}}
	again := identity{peer: &core.Peer{Name: "m", Role: "manager"}} // a renewed certificate
	client := identity{peer: &core.Peer{Name: "m", Role: "client"}}
	require.Equal(t, manager.id(theirs), again.id(theirs))
	require.NotEqual(t, manager.id(theirs), client.id(theirs))
	require.NotEqual(t, manager.id(theirs), manager.id(hello{endpoint: 8}))
	require.Equal(t, uint64(7), identity{}.id(theirs), "without certificates nobody is known")
}
