package textfmt

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestALongTextIsCutBetweenCharacters(t *testing.T) {
	require.Equal(t, "Grüße", Clip("Grüße", 5))
	require.Equal(t, "Grü…", Clip("Grüße", 4))
	require.Equal(t, "Grüße", Shorten("Grüße", 7))
	require.Equal(t, "Gr...", Shorten("Grüße", 6))
}
