package handover

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The text must not change: during a rolling upgrade, gates must recognize it in the messages of released managers.
func TestReasonMatchesTheReasonOfReleasedManagers(t *testing.T) {
	require.Equal(t, "its worker stopped it: left", Reason("left"))
	require.True(t, IsHandoverReason(Reason("left")))
	require.False(t, IsHandoverReason("its job had ended"))
}
