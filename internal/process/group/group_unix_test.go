//go:build unix

package group

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// asOwner is the environment variable that makes this test binary start a guarded process and wait.
const asOwner = "WINDTUNNEL_GROUP_OWNER"

func TestMain(m *testing.M) {
	if os.Getenv(asOwner) == "" {
		os.Exit(m.Run())
	}
	for range 2 { // in one group
		command := exec.Command("sleep", "600")
		command.ExtraFiles = []*os.File{os.NewFile(3, "pipe")}
		fmt.Print(errors.Join(Guard(command), command.Start()))
	}
	fmt.Println()
	time.Sleep(time.Hour)
}

func TestGuardedProcessesEndWithAKilledOwner(t *testing.T) {
	need.Program(t, "sleep")
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	defer reader.Close()
	owner := exec.Command(os.Args[0])
	owner.Env = append(os.Environ(), asOwner+"=1")
	owner.ExtraFiles = []*os.File{writer}
	output, err := owner.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, owner.Start())
	require.NoError(t, writer.Close())
	started, err := bufio.NewReader(output).ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "<nil><nil>\n", started)
	require.NoError(t, owner.Process.Kill())
	_ = owner.Wait()
	_, err = io.ReadAll(reader)
	require.NoError(t, err)
}

// The processes inherit the write end of a pipe, so reading it to its end proves that all of them have ended.
func TestProcessesEndWithTheCommandThatStartedThem(t *testing.T) {
	need.Program(t, "sh")
	need.Program(t, "sleep")
	for name, script := range map[string]string{"ended": "sleep 600 &", "killed": "sleep 600 & echo; wait"} {
		t.Run(name, func(t *testing.T) {
			reader, writer, err := os.Pipe()
			require.NoError(t, err)
			defer reader.Close()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			command := exec.CommandContext(ctx, "sh", "-c", script)
			command.ExtraFiles = []*os.File{writer}
			command.Stdout = write(func() { cancel() }) // the output shows that sleep has been started
			if name == "ended" {
				command.Stdout = nil
			}
			err = Run(command)
			require.NoError(t, writer.Close())
			require.Equal(t, name == "killed", err != nil)
			_, err = io.ReadAll(reader)
			require.NoError(t, err)
		})
	}
}

// write is an io.Writer that calls itself for each write, and discards the data.
type write func()

func (w write) Write(text []byte) (int, error) { w(); return len(text), nil }

func TestATestThatSleepsTimesOut(t *testing.T) {
	need.Program(t, "sleep")
	ended, err := Test{Binary: "sleep", Args: []string{"600"}, Timeout: time.Millisecond}.Run(t.Context())
	require.Error(t, err)
	require.True(t, ended.TimedOut)
}

func TestATestPassesAlthoughAChildKeepsItsOutputOpen(t *testing.T) {
	need.Program(t, "sleep")
	_, err := Test{Binary: "/bin/sh", Args: []string{"-c", "sleep 600 &"}, Output: io.Discard}.Run(t.Context())
	require.NoError(t, err)
}
