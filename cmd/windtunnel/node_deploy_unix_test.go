//go:build unix

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// With the environment variables of its systemd unit, a node that crashes exits with a code for which systemd restarts
// it.
func TestSystemdRestartsANodeThatHasCrashed(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"gate", "manager", "worker"} {
		unit, err := os.ReadFile(filepath.Join("../../deploy/systemd", "windtunnel-"+role+".service"))
		require.NoError(t, err)
		setting := func(name string) []string {
			found := regexp.MustCompile(`(?m)^` + name + `=(.*)`).FindSubmatch(unit)
			require.NotNil(t, found, "%s has no %s", role, name)
			return strings.Fields(string(found[1]))
		}
		require.Equal(t, []string{"always"}, setting("Restart"), "a node whose log is closed ends with code 0")
		require.Equal(t, []string{"0"}, setting("LimitCORE"), "a core dump would contain credentials")

		p := &process{Cmd: command(t, "gate", "--listen", "127.0.0.1:0"), output: newTranscript()}
		p.Path, p.Args = "/bin/sh", append([]string{"sh", "-c", `ulimit -c 0 && exec "$0" "$@"`}, p.Args...)
		p.Env, p.Stdout = append(p.Env, setting("Environment")...), p.output
		require.NoError(t, p.Start())
		p.ended = make(chan struct{})
		go func() {
			_ = p.Wait()
			close(p.ended)
		}()
		p.await(t, regexp.MustCompile("listens on"))
		require.NoError(t, p.Process.Signal(syscall.SIGQUIT)) // the runtime ends as after a fatal error
		require.NotContains(t, setting("RestartPreventExitStatus"), strconv.Itoa(p.awaitExit()))
	}
}
