package nodes

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheModuleOfAProgramIsFoundByItsMainFunction(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	require.Equal(t, "_testmain.go", filepath.Base(mainFile(self)))
	require.Empty(t, new(Programs).moduleOf("program_module.go"))

	module := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(module, "go.mod"), nil, 0o600))
	require.Equal(t, module, moduleAbove(filepath.Join(module, "cmd", "shop", "main.go")))
}
