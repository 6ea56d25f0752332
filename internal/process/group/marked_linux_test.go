package group

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The shell leaves behind a process in a new session, which keeps writer open. KillMarked must find that process by its
// mark, an inherited environment variable. ReadAll returns only when the process is dead, because a pipe has an end of
// file only when no process has it open for writing.
func TestKillMarkedKillsAProcessThatLeftItsGroup(t *testing.T) {
	need.Program(t, "sh")
	need.Program(t, "setsid")
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	defer reader.Close()
	input, inputWriter, err := os.Pipe()
	require.NoError(t, err)
	defer input.Close()
	defer inputWriter.Close()
	mark := "TMPDIR=" + NewTempPath()
	command := exec.CommandContext(t.Context(), "sh", "-c", `(setsid sh -c 'echo; read -r a <&4' &) | read -r a`)
	command.Env, command.ExtraFiles = append(os.Environ(), mark), []*os.File{writer, input}
	require.NoError(t, Run(command))
	require.NoError(t, writer.Close())
	KillMarked(command, mark)
	_, err = io.ReadAll(reader)
	require.NoError(t, err)
}

func TestRunNameIsShort(t *testing.T) {
	require.Regexp(t, `^wt\w{11}$`, filepath.Base(NewTempPath()))
	require.NotEqual(t, NewTempPath(), NewTempPath())
}
