package typesearch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Failure files have this key, so later versions must read it.
func TestSuiteOfRecognizesAFailureFileWithAGeneratedTest(t *testing.T) {
	require.NotNil(t, SuiteOf(explore.File{Config: map[string]string{"type test v1": "package shop_test\n"}}))
	require.Nil(t, SuiteOf(explore.File{}))
}
