package etcdcluster_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// asOwner is the environment variable that makes this test binary start an etcd cluster, as its owner, and wait.
const asOwner = "WINDTUNNEL_ETCD_OWNER"

func TestMain(m *testing.M) {
	if os.Getenv(asOwner) == "" {
		os.Exit(m.Run())
	}
	c, err := etcdcluster.Start(context.Background(), 1)
	fmt.Println(err)
	time.Sleep(time.Hour)
	runtime.KeepAlive(c) // otherwise a garbage collection could end the cluster's members
}

func TestMembersEndWithAKilledOwner(t *testing.T) {
	need.Unix(t)
	need.Program(t, "etcd")
	folder, err := os.MkdirTemp("", "own")
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })
	owner := exec.Command(os.Args[0])
	owner.Env = append(os.Environ(), asOwner+"=1", "TMPDIR="+folder)
	output, err := owner.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, owner.Start())
	t.Cleanup(func() { _ = owner.Process.Kill() })
	line, err := bufio.NewReader(output).ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "<nil>\n", line)
	sockets, err := filepath.Glob(filepath.Join(folder, "etcd*", "etcd-1", "clients*"))
	require.NoError(t, err)
	require.Len(t, sockets, 1)
	listens := func() bool {
		conn, err := net.Dial("unix", sockets[0])
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	}
	require.True(t, listens())
	require.NoError(t, owner.Process.Kill())
	_ = owner.Wait()
	require.Eventually(t, func() bool { return !listens() }, time.Minute, 10*time.Millisecond)
}
