package confine

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/process/firewall"
	"github.com/windtunnel/windtunnel/internal/process/group"
)

func TestAConfinedProgramChangesOnlyItsFolder(t *testing.T) {
	// CONFINED_BESIDE is set in the confined child process. It names a file outside the child's folder.
	if file := os.Getenv("CONFINED_BESIDE"); file != "" {
		tryChanges(t, file)
		return
	}
	need.Landlock(t)
	need.Compiler(t)
	launcher, err := Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	// The three rounds have Landlock alone; Landlock and a firewall that supervises system calls; and both with
	// firewall.Repeats, under which the firewall does not report what Landlock refuses.
	for i, isSupervised := range []bool{false, firewall.Check() == nil, firewall.Check() == nil} {
		repeats := i == 2
		file, own := filepath.Join(t.TempDir(), "kept"), t.TempDir()
		require.NoError(t, os.WriteFile(file, []byte("kept"), 0o600))
		command := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		t.Setenv("GOTMPDIR", filepath.Dir(file))
		command.Env = append(os.Environ(), "CONFINED_BESIDE="+file, fmt.Sprint("SUPERVISED=", isSupervised))
		command.Env = append(command.Env, group.TempVariables(own)...)
		var out bytes.Buffer
		command.Stdout, command.Stderr = &out, &out
		if repeats {
			command.Env = append(command.Env, firewall.Repeats)
		}
		launcher.Confine(command)
		var wall firewall.Firewall
		start := (*exec.Cmd).Start
		if isSupervised {
			start = wall.Start
		}
		require.NoError(t, group.RunWith(command, start), "%s", &out)
		require.FileExists(t, filepath.Join(own, "made"))
		want := []string{
			"refused chmod " + file, "refused chtimes " + file, "refused a signal",
			"refused a signal to a thread of another process",
		}
		if !repeats {
			want = append(want, "refused write "+file, "refused write "+file+"2", "refused write "+file+"4",
				"refused mkdir "+file+"3", "refused remove "+file, "refused rename "+file, "refused link "+file)
		}
		if refused := wall.Close(); isSupervised {
			require.ElementsMatch(t, want, refused)
		}
	}
}

// tryChanges runs in the confined process. It may change its own temporary folder, but must fail to change file, to
// start programs, or to signal other processes.
func tryChanges(t *testing.T, file string) {
	made := filepath.Join(os.TempDir(), "made")
	require.NoError(t, os.WriteFile(made, nil, 0o600))
	require.NoError(t, os.Symlink(file, made+".symlink"))
	require.NoError(t, os.Symlink(filepath.Dir(file), made+".folder"))
	require.DirExists(t, t.TempDir())
	if os.Getenv("SUPERVISED") == "true" {
		own, err := os.Open(made)
		require.NoError(t, err)
		require.NoError(t, errors.Join(own.Chmod(0o644), os.Chmod(made, 0o640), os.Chown(made, os.Getuid(), -1),
			os.Chtimes(made, time.Unix(1, 0), time.Unix(1, 0)), own.Close()))
	}
	require.NoError(t, syscall.Tgkill(os.Getpid(), os.Getpid(), 0))
	require.Error(t, os.Link(file, made+".link"))
	for name, err := range map[string]error{
		"write":            os.WriteFile(file, nil, 0o600),
		"by a link":        os.WriteFile(made+".symlink", nil, 0o600),
		"create":           os.WriteFile(file+"2", nil, 0o600),
		"create by a link": os.WriteFile(made+".folder/kept4", nil, 0o600),
		"mkdir":            os.Mkdir(file+"3", 0o700),
		"truncate":         os.Truncate(file, 0),
		"chmod":            os.Chmod(file, 0),
		"chmod by a link":  os.Chmod(made+".symlink", 0),
		"tgkill":           syscall.Tgkill(os.Getppid(), os.Getppid(), 0),
		"chtimes":          os.Chtimes(file, time.Unix(1, 0), time.Unix(1, 0)),
		"rename":           os.Rename(file, made),
		"remove":           os.Remove(file),
		"start":            exec.Command(os.Args[0], "-test.run=^$").Run(),
		"exec":             syscall.Exec("/bin/false", []string{"false"}, nil),
		"signal":           syscall.Kill(os.Getppid(), 0),
	} {
		require.ErrorIs(t, err, os.ErrPermission, name)
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, "kept", string(text))
}
