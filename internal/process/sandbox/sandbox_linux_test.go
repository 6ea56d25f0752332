package sandbox

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// TestMain makes the binary a client if its name is "client". It is given the addresses of two stand-ins for real
// servers, and prints which of them, and of its own listeners, it reaches.
func TestMain(m *testing.M) {
	RunHelperIfAsked()
	if os.Args[0] != "client" {
		m.Run()
		return
	}
	reaches := func(network, address string) bool {
		_, err := net.Dial(network, address)
		return err == nil
	}
	reachesOwn := func(network, address string) bool {
		listener, err := net.Listen(network, address)
		if err != nil {
			return false
		}
		defer listener.Close()
		return reaches(network, listener.Addr().String())
	}
	port, socket := os.Args[1], os.Args[2]
	fmt.Printf("real %t %t, own %t %t, the real server's port %t", reaches("tcp", port), reaches("unix", socket),
		reachesOwn("tcp", "127.0.0.1:0"), reachesOwn("unix", socket+"-own"), reachesOwn("tcp", port))
	os.Exit(7)
}

func checkIsolation(t *testing.T) {
	if err := Check(); err != nil {
		t.Skip(err)
	}
	folder, err := os.MkdirTemp("", "sandbox") // The path of a socket must be short.
	require.NoError(t, err)
	defer os.RemoveAll(folder)
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer tcp.Close()
	unix, err := net.Listen("unix", folder+"/socket")
	require.NoError(t, err)
	defer unix.Close()
	output, err := os.Create(folder + "/output")
	require.NoError(t, err)
	defer output.Close()

	command := exec.CommandContext(t.Context(), selfPath, tcp.Addr().String(), unix.Addr().String())
	command.Args[0], command.Stdout, command.Stderr = "client", output, output
	require.EqualError(t, Sandbox{}.Run(command, func() {}), "exit status 7")
	printed, err := os.ReadFile(output.Name())
	require.NoError(t, err)
	require.Equal(t, fmt.Sprint("real false false, own true true, the real server's port ", namespaces() != nil),
		string(printed))
}

func TestACommandReachesOnlyItsOwnSockets(t *testing.T) { checkIsolation(t) }

func TestIsolationHoldsWithoutNamespaces(t *testing.T) {
	usual := namespaces
	defer func() { namespaces = usual }()
	namespaces = func() *syscall.SysProcAttr { return nil }
	checkIsolation(t)
}

func TestIsolationHoldsForAnOrdinaryUser(t *testing.T) {
	need.Root(t) // Otherwise the other tests already run as an ordinary user.
	const nobody = 65534
	command := exec.CommandContext(t.Context(), selfPath, "-test.v", "-test.run=OwnSockets|WithoutNamespaces")
	command.Dir, command.Env = "/", []string{"TMPDIR=/tmp"}
	command.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	output, err := command.CombinedOutput()
	require.NoError(t, err, "%s", output)
	t.Logf("%s", output)
}
