package guest

import (
	"io"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) {
	RunSetupIfAsked()
	m.Run()
}

func TestSetupWithoutANamespaceRefusesAnOccupiedPort(t *testing.T) {
	usual := isolations
	defer func() { isolations = usual }()
	isolations = func() []*syscall.SysProcAttr { return []*syscall.SysProcAttr{{Setpgid: true}} }
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	address, _ := listener.Addr().(*net.TCPAddr)
	require.Equal(t, address.Port, OccupiedPort([]int{0, address.Port}))

	folder := t.TempDir()
	_, err = startShell(Setup{Command: ": >ran", Folder: folder}, []int{address.Port})
	require.ErrorContains(t, err, "would reach the real program on port")
	require.NoFileExists(t, folder+"/ran")
}

const anyPort = 0

func TestAFailedSetupReportsItsLastLines(t *testing.T) {
	s, err := startShell(Setup{Command: `echo "$WORD" >&2; exit 7`, Env: []string{"WORD=broken"}}, []int{anyPort})
	require.NoError(t, err)
	defer s.stop()
	require.NotEmpty(t, s.listeners)
	require.EqualError(t, <-s.ended, "the setup command has failed with exit code 7:\n  broken")
}

func TestSetupEndsWithItsHost(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, syscall.Mkfifo(folder+"/alive", 0o600))
	require.NoError(t, syscall.Mkfifo(folder+"/never", 0o600))
	s, err := startShell(Setup{Command: "(read line <never) >alive & wait", Folder: folder}, []int{anyPort})
	require.NoError(t, err)
	alive, err := os.Open(folder + "/alive")
	require.NoError(t, err)
	defer alive.Close()

	s.stop()                   // it closes only descriptors, as the death of this process would
	_, err = io.ReadAll(alive) // the end is that of the process in the background
	require.NoError(t, err)
	require.Error(t, <-s.ended)
}
