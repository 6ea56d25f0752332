//go:build amd64 || arm64

package readonly

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAProgramReadsButChangesNothing(t *testing.T) {
	const variable = "READONLY_ACTION"
	actions := map[string]func() error{
		"read":   func() error { _, err := os.ReadFile("file"); return err },
		"write":  func() error { return os.WriteFile("file", nil, 0o600) },
		"create": func() error { return os.Mkdir("new", 0o700) },
		"remove": func() error { return os.Remove("file") },
		"rename": func() error { return os.Rename("file", "new") },
		"touch":  func() error { return os.Chtimes("file", time.Unix(1, 0), time.Unix(1, 0)) },
		"listen": func() error { _, err := net.Listen("tcp", "127.0.0.1:0"); return err },
	}
	if action := actions[os.Getenv(variable)]; action != nil {
		require.NoError(t, action())
		_, _ = os.Stdout.WriteString("done")
		return
	}
	self, err := os.Executable()
	require.NoError(t, err)
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "file"), []byte("kept"), 0o600))
	for name := range actions {
		var out strings.Builder
		command := exec.Command(self, "-test.run="+t.Name())
		command.Dir, command.Env = folder, append(os.Environ(), variable+"="+name)
		command.Stdout, command.Stderr = &out, &out
		require.NoError(t, Start(command))
		_ = command.Wait() // The output shows whether the action has succeeded.
		require.Regexp(t, map[bool]string{true: "^done", false: "^SIGSYS"}[name == "read"], out.String(), name)
	}
	text, err := os.ReadFile(filepath.Join(folder, "file"))
	require.NoError(t, err)
	require.Equal(t, "kept", string(text))
	require.NoError(t, os.Mkdir(filepath.Join(folder, "new"), 0o700), "this process is not restricted")
}
