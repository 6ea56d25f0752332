package gotest

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPackagesHaveBinariesOfTheirOwn(t *testing.T) {
	require.NotEqual(t, Package{Path: "example.com/a/b"}.binaryName(), Package{Path: "example.com/a_b"}.binaryName())
}
