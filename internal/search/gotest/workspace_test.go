package gotest

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// In a folder that belongs to no module, InWorkspace replaces "./..." by a pattern for each module of the Go workspace
// below that folder. Otherwise it leaves the patterns unchanged.
func TestAllPackagesOfAWorkspace(t *testing.T) {
	workspace, all := []string{"/w/a", "/w/tools/b", "/other/c"}, []string{"./...", "example.com/x"}
	require.Equal(t, []string{"./a/...", "./tools/b/...", "example.com/x"}, InWorkspace("/w", workspace, all))
	require.Equal(t, []string{"./b/...", "example.com/x"}, InWorkspace("/w/tools", workspace, all))
	require.Equal(t, all, InWorkspace("/w/a", workspace, all))
	require.Equal(t, all, InWorkspace("/w/a/sub", workspace, all))
	require.Equal(t, all, InWorkspace("/w", append(workspace, "/w"), all), "the folder is a module itself")
	require.Equal(t, all, InWorkspace("/elsewhere", workspace, all), "no module is below the folder")
	require.Nil(t, InWorkspace("/w", workspace, nil), "no patterns are added")
}
