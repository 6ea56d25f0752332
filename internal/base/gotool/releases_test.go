package gotool

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A toolchain is newer if it is of a later Go release than all that windtunnel supports.
func TestWhichToolchainsAreNewer(t *testing.T) {
	for toolchain, want := range map[string]bool{
		"go1.24.9": false, "go1.27.9": false, "go1.27.3-X:jsonv2": false, "go1.26.1 X:jsonv2": false,
		"devel go1.25-3ab9f0c Mon": false, "go1.28rc1": true, "go1.29-devel_3ab9f0c Mon": true, "devel": true,
	} {
		require.Equal(t, want, IsNewer(toolchain), toolchain)
	}
}
