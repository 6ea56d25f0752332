package confine

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestAConfinedProgramChangesOnlyItsFolder(t *testing.T) {
	if file := os.Getenv("CONFINED_BESIDE"); file != "" {
		tryChanges(t, file)
		return
	}
	need.Landlock(t)
	need.Compiler(t)
	launcher, err := Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	file, own := filepath.Join(t.TempDir(), "kept"), t.TempDir()
	require.NoError(t, os.WriteFile(file, []byte("kept"), 0o600))
	command := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	command.Env = append(os.Environ(), "CONFINED_BESIDE="+file, "TMPDIR="+own)
	launcher.Confine(command)
	out, err := command.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.FileExists(t, filepath.Join(own, "made"))
}

func tryChanges(t *testing.T, file string) {
	made := filepath.Join(os.TempDir(), "made")
	require.NoError(t, os.WriteFile(made, nil, 0o600))
	require.NoError(t, os.Symlink(file, made+".symlink"))
	require.Error(t, os.Link(file, made+".link"))
	for name, err := range map[string]error{
		"write":     os.WriteFile(file, nil, 0o600),
		"by a link": os.WriteFile(made+".symlink", nil, 0o600),
		"create":    os.WriteFile(file+"2", nil, 0o600),
		"mkdir":     os.Mkdir(file+"3", 0o700),
		"truncate":  os.Truncate(file, 0),
		"chmod":     os.Chmod(file, 0),
		"chtimes":   os.Chtimes(file, time.Unix(1, 0), time.Unix(1, 0)),
		"rename":    os.Rename(file, made),
		"remove":    os.Remove(file),
		"start":     exec.Command(os.Args[0], "-test.run=^$").Run(),
		"exec":      syscall.Exec("/bin/false", []string{"false"}, nil),
		"signal":    syscall.Kill(os.Getppid(), 0),
	} {
		require.ErrorIs(t, err, os.ErrPermission, name)
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, "kept", string(text))
}
