package typesearch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Stored failure files have the setting "type test v1", so later versions must still recognize that name.
func TestSuiteOfRecognizesAFailureFileWithAGeneratedTest(t *testing.T) {
	require.NotNil(t, SuiteOf(explore.File{Config: map[string]string{"type test v1": "package shop_test\n"}}))
	require.Nil(t, SuiteOf(explore.File{}))
}
