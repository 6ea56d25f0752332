package workspace

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestAServiceIsAGoPackageOrACommand(t *testing.T) {
	need.Linux(t)
	need.Program(t, "sh")
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("api", 0o700))
	for name, mode := range map[string]os.FileMode{"api/main.go": 0o600, "app.py": 0o600, "serve": 0o700} {
		require.NoError(t, os.WriteFile(name, []byte("#!/bin/sh\n"), mode))
	}
	api, err := filepath.Abs("api")
	require.NoError(t, err)
	for program, want := range map[string]string{"./api": api, "./serve": "", "sh": ""} {
		folder, err := ProgramFolder(program)
		require.NoError(t, err)
		require.Equal(t, want, folder, program)
	}
	self, err := os.Executable()
	require.NoError(t, err)
	for program, want := range map[string]string{
		"api": "neither in PATH", "./app.py": "neither executable", ".": "neither executable", self: "compiled Go",
	} {
		_, err := ProgramFolder(program)
		require.ErrorContains(t, err, want, program)
	}
}
