package firewall

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/process/writes"
)

// withoutTracing reports whether this process lacks CAP_SYS_PTRACE, as in a container. If the process has the
// capability, withoutTracing runs the test in a child process without it.
func withoutTracing(t *testing.T) bool {
	if !mayTraceAll() {
		return true
	}
	runtime.LockOSThread() // The thread loses the capability for its children, and ends with the test.
	if err := unix.Prctl(unix.PR_CAPBSET_DROP, unix.CAP_SYS_PTRACE, 0, 0, 0); err != nil || os.Args[0] == "untracing" {
		t.Skip("the capability cannot be dropped: ", err)
	}
	again := &exec.Cmd{Path: "/proc/self/exe", Args: []string{"untracing", "-test.run=^" + t.Name() + "$"}}
	out, err := again.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return false
}

// The tests of this file check how the firewall treats file writes by other processes. In the folders of newFiles, a
// command may write below copy, and its writes below shared/user are refused.
func TestAChildOfAnotherUserIsJudgedLikeAnyOther(t *testing.T) {
	need.Root(t)
	if !withoutTracing(t) {
		return
	}
	top := newFiles(t)
	asNobody := func(script string) *exec.Cmd {
		command := exec.Command("/bin/sh", "-c", script, top)
		command.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		return command
	}
	if err := asNobody("").Run(); err != nil {
		t.Skip(err)
	}
	_, record := runWatched(t, asNobody("echo >/dev/null"), newMonitor(top))
	require.False(t, record.IsRefused, record.Refused)
	_, record = runWatched(t, asNobody(`! echo >"$0"/shared/user/f`), newMonitor(top))
	require.Equal(t, top+"/shared/user/f", record.Refused)
}

func becomeUndumpable(_, _ string) error {
	err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
	if flag, _ := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0); flag != 0 {
		return errors.New("the process is still dumpable")
	}
	return err
}

func TestAProcessThatIsNotDumpableMayWrite(t *testing.T) {
	if !withoutTracing(t) {
		return
	}
	top := newFiles(t)
	out, record := runWriter(t, top, "undumpable,,", "create,new,")
	require.Equal(t, 2, strings.Count(out, succeeded), out)
	require.Equal(t, []string{top + "/copy/new"}, record.Changed)
}

func newPipe(t *testing.T) (reader, writer *os.File) {
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { reader.Close(); writer.Close() })
	return reader, writer
}

// A child that is left over from an earlier command tries to write while a later command runs. Its writes are refused,
// and do not appear in the record of the later command.
func TestALeftoverChildIsRefusedWithoutAReport(t *testing.T) {
	top := newFiles(t)
	before := statesOf(t, top)
	wakes, wake := newPipe(t)
	ended, ends := newPipe(t)
	earlier := exec.Command("/bin/sh", "-c", "(read x <&3; echo >f; echo >../shared/user/f; echo tried >&4) >&- 2>&- &")
	earlier.Dir, earlier.ExtraFiles = top+"/copy", []*os.File{wakes, ends}
	runWatched(t, earlier, newMonitor(top))

	later := exec.Command("/bin/sh", "-c", "echo >&3; read x <&4; echo $x")
	later.ExtraFiles = []*os.File{wake, ended}
	ends.Close()
	out, record := runWatched(t, later, newMonitor(top))
	require.Equal(t, "tried\n", out)
	require.Zero(t, withoutInterrupts(record))
	require.Equal(t, before, statesOf(t, top))
}

// After Firewall.DisownLeftovers, an orphaned child counts as left over from an earlier command, so its write is not
// recorded.
func TestADisownedChildIsNotReportedAndItsCommandContinues(t *testing.T) {
	if err := Check(); err != nil {
		t.Skip(err)
	}
	top := newFiles(t)
	wakes, wake := newPipe(t)
	said, says := newPipe(t)
	const orphan = "( (read x <&3; echo >../shared/user/f; echo >&4) & ); echo >&4; "
	command := exec.Command("/bin/sh", "-c", orphan+"read x; echo >f")
	command.Dir, command.ExtraFiles = top+"/copy", []*os.File{wakes, says}
	input, err := command.StdinPipe()
	require.NoError(t, err)
	wall, monitor := Firewall{Outside: true}, newMonitor(top)
	wall.Watch(monitor)
	require.NoError(t, wall.Start(command))
	defer wall.Close()

	_, _ = said.Read(make([]byte, 1))
	wall.DisownLeftovers(command.Process.Pid)
	_, _ = wake.WriteString("\n")
	_, _ = said.Read(make([]byte, 1))
	require.NoError(t, errors.Join(input.Close(), command.Wait()))
	require.Equal(t, writes.Record{Changed: []string{top + "/copy/f"}}, withoutInterrupts(monitor.Record()))
}

// mkdirInterrupted makes a folder, and gets a signal without SA_RESTART while that call waits for the firewall. To keep
// the firewall busy, it first tries to remove closed, a write-protected file. While the firewall refuses that call, the
// test writes to descriptor 3, and waits until this process writes to descriptor 4.
func mkdirInterrupted(folder, closed string) error {
	const flagsAt, restart, maskSize = 1, 0x10000000, 8
	runtime.LockOSThread()
	signals, thread := make(chan os.Signal, 1), syscall.Gettid()
	signal.Notify(signals, syscall.SIGUSR1)
	var action [4]uint64
	at := unsafe.Pointer(&action)
	_, _, _ = syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(syscall.SIGUSR1), 0, uintptr(at), maskSize, 0, 0)
	action[flagsAt] &^= restart
	_, _, _ = syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(syscall.SIGUSR1), uintptr(at), 0, maskSize, 0, 0)

	go func() { _ = os.Remove(closed) }()
	_, _ = io.ReadFull(os.NewFile(3, "busy"), make([]byte, 1))
	isReleased := make(chan struct{})
	defer func() { <-isReleased }()
	go func() {
		defer close(isReleased)
		for call := []byte(nil); !strings.HasPrefix(string(call), fmt.Sprint(syscall.SYS_MKDIRAT, " ")); {
			call, _ = os.ReadFile(fmt.Sprintf("/proc/self/task/%d/syscall", thread))
		}
		_ = syscall.Tgkill(os.Getpid(), thread, syscall.SIGUSR1)
		<-signals
		_, _ = syscall.Write(4, []byte{0})
	}()
	return syscall.Mkdir(folder, 0o700)
}

func TestAnInterruptedCallIsRecordedAndCanBeRestarted(t *testing.T) {
	if _, err := os.ReadFile("/proc/self/syscall"); err != nil {
		t.Skip(err)
	}
	run := func(restarts bool) (string, writes.Record) {
		top := newFiles(t)
		busy, isBusy := newPipe(t)
		signalled, isSignalled := newPipe(t)
		self, err := os.Executable()
		require.NoError(t, err)
		require.NoError(t, os.Symlink(self, top+"/copy/writer"))
		command := exec.Command("/bin/sh", "-c", "PATH=.; writer interrupted,new,../shared/user/f; exit") // a child
		command.Dir, command.ExtraFiles = top+"/copy", []*os.File{busy, isSignalled}
		monitor := newMonitor(top)
		monitor.RestartsCalls = restarts
		monitor.AtRefusal(func() {
			_, _ = isBusy.Write([]byte{0})
			_, _ = signalled.Read(make([]byte, 1))
		})
		return runWatched(t, command, monitor)
	}
	out, record := run(false)
	require.Contains(t, out, syscall.EINTR.Error())
	require.True(t, record.WasInterrupted)
	if runtime.GOARCH == "amd64" {
		out, _ = run(true)
		require.Contains(t, out, succeeded)
	}
}
