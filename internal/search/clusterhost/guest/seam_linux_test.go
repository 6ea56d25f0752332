package guest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// compileProgram compiles a file of testdata, and returns the path of the program.
func compileProgram(t *testing.T, name string, flags ...string) string {
	need.CC(t)
	path := filepath.Join(publicFolder(t), name)
	args := append([]string{"-w", "-o", path, "testdata/" + name + ".c", "-pthread"}, flags...)
	_, err := output(exec.Command("cc", args...))
	require.NoError(t, err)
	return path
}

// runToEnd runs a program as a guest, and returns what it has printed, and the warnings.
func runToEnd(t *testing.T, path string, config Config) (printed string, warnings []string) {
	var err error
	config.Program, err = Find(path, "/")
	require.NoError(t, err)
	config.Now, config.IsClient = shm.Epoch, true
	m := start(t, config, nil)
	ended := m.runUntil(m.Ended)
	content, err := os.ReadFile(m.config.Output.Name())
	require.NoError(t, err)
	require.NoError(t, ended, "%s", content)
	return string(content), m.Warnings()
}

func TestThreadsProcessesSignalsAndTimersBehaveAsOnLinux(t *testing.T) {
	path := compileProgram(t, "processes")
	native := exec.Command(path)
	native.Dir = t.TempDir()
	want, err := output(native)
	require.NoError(t, err)
	require.Contains(t, want, "[from a thread] alarm 1, ignores 1")
	for seed := range uint64(8) {
		got, warnings := runToEnd(t, path, Config{Seed: seed, Shuffle: seed > 0})
		require.Equal(t, want, got, "seed %d", seed)
		require.NotContains(t, strings.Join(warnings, "\n"), "not simulated")
	}
}

// The library is the C code in the folder trap, which intercepts the system calls of a guest.
func TestTheKernelBlocksAGuestThatBypassesTheLibrary(t *testing.T) {
	folder := publicFolder(t)
	static := compileProgram(t, "outside", "-static")
	config := Config{Args: []string{folder, static}, Files: Files{TestFolder: filepath.Dir(static)}}
	printed, warnings := runToEnd(t, compileProgram(t, "outside"), config)
	require.Subset(t, strings.Split(printed, "\n"), []string{
		"socket: Operation not permitted", "execute: Permission denied", "unknown: Function not implemented",
	})
	require.Contains(t, printed, map[string]string{
		"amd64": "static socket: Operation not permitted\nstatic file: Operation not permitted\n",
		"arm64": "static: Bad system call\n",
	}[runtime.GOARCH])
	require.Subset(t, warnings, []string{
		"outside got an error for what is not simulated: outside, which is static or written in Go",
		"outside got an error for what is not simulated: system call acct",
	})
	if strings.Contains(warnings[0], "no Landlock") {
		t.Skip(warnings[0])
	}
	require.Contains(t, printed, "\nfile: Permission denied\nfolder: Permission denied\n")
	require.NoFileExists(t, filepath.Join(folder, "escaped"))
}

func TestProcSysAndDevRevealNothingOfTheRealMachine(t *testing.T) {
	needServers(t)
	inherited, err := unix.FcntlInt(1, unix.F_DUPFD, 100)
	require.NoError(t, err)
	defer unix.Close(inherited)
	for script, want := range map[string]string{
		"head -c 16 < /dev/urandom | tr -d '\\0' | wc -c": "1[0-6]\n",
		"ls /proc; ls /sys":             "",
		"ls /proc/self/fd; ls /dev/fd/": "(0\n1\n2\n3\n){2}",
	} {
		t.Run(script, func(t *testing.T) {
			printed, _ := runScript(t, "sh", publicFolder(t), script)
			require.Regexp(t, "^"+want+"$", printed)
		})
	}
}

// WINDTUNNEL_SPINS turns on the spin timer, a real timer that interrupts a guest in a busy loop.
func TestAGuestSeesNeitherTheRealCPUNorTheSpinTimer(t *testing.T) {
	path := compileProgram(t, "leaks", "-l:libstdc++.so.6")
	draw := func(seed uint64) string {
		printed, _ := runToEnd(t, path, Config{Seed: seed, Env: []string{"WINDTUNNEL_SPINS=1"}})
		return printed
	}
	first := draw(1)
	require.Contains(t, first, "interrupted 0,")
	require.Equal(t, first, draw(1))
	require.NotEqual(t, first, draw(2))
}

// The shell executes the program, so it starts under the seccomp filter, and with another layout of its memory.
func TestInstructionsOutsideOfLibcAreSimulated(t *testing.T) {
	path := compileProgram(t, "instructions")
	run := func() string {
		printed, warnings := runToEnd(t, "sh", Config{
			Name: "own", Args: []string{"-c", "ulimit -s $(ulimit -Hs); ./instructions"},
			Files: Files{TestFolder: filepath.Dir(path)},
		})
		if strings.Contains(fmt.Sprint(warnings), "hide the counter") {
			printed, _, _ = strings.Cut(printed, "counter")
		}
		return printed
	}
	first := run()
	require.Contains(t, first, "name own\npipe 1\nillegal 2\nresident 1 1 7\nrandom 0\n")
	require.Equal(t, first, run())
}

// allLost makes a power cut lose everything that was not synced.
type allLost struct{}

func (allLost) Choose(choice.Choice) int { return 1 }

func TestAFolderOfTheTestCanBeSyncedAfterItsFirstChange(t *testing.T) {
	needServers(t)
	folder := publicFolder(t)
	require.NoError(t, os.Mkdir(filepath.Join(folder, "state"), 0o755))
	for sync, want := range map[string]int{"sync /dev/fd/3": 0, "": 1} {
		disk, err := nodedisk.New(publicFolder(t), "a", nodedisk.Options{})
		require.NoError(t, err)
		t.Cleanup(disk.Close)
		t.Run(sync, func(t *testing.T) {
			args := []string{"-c", "exec 3< state; : > state/new; " + sync}
			printed, _ := runToEnd(t, "sh", Config{Args: args, Files: Files{Disk: disk, TestFolder: folder}})
			require.Empty(t, printed)
			lost, err := disk.Crash(allLost{})
			require.NoError(t, err)
			require.Equal(t, want, lost.Names)
		})
	}
}

func TestTheSeedOrdersThreadsAndADelayLosesAnUpdate(t *testing.T) {
	path := compileProgram(t, "deposits")
	seen := map[string]bool{}
	for seed := range uint64(12) {
		printed, _ := runToEnd(t, path, Config{Seed: seed, Shuffle: true})
		again, _ := runToEnd(t, path, Config{Seed: seed, Shuffle: true})
		require.Equal(t, printed, again)
		seen[printed] = true
	}
	require.Equal(t, map[string]bool{"ab 20": true, "ba 20": true}, seen)

	delay := func(int32, int64) time.Duration { return time.Millisecond }
	printed, _ := runToEnd(t, path, Config{Delayed: lockOperations, Delay: delay})
	require.Equal(t, "ab 10", printed)
}

// TestLacking is the child process that TestMissingKernelFeaturesAreReported starts.
func TestLacking(t *testing.T) {
	need.Arguments(t)
	program, err := Find("true", "/")
	require.NoError(t, err)
	m := start(t, Config{Program: program}, nil)
	fmt.Println(m.Err(), m.Warnings())
}

func TestMissingKernelFeaturesAreReported(t *testing.T) {
	const noRandomize, archPrctl, setCPUID = 0x40000, 158, 0x1012
	without := compileProgram(t, "without") // runs a command for which one system call is denied
	self, err := os.Executable()
	require.NoError(t, err)
	// For each expected output, the number and the first argument of the system call that is denied.
	denied := map[string][2]int{
		"^this kernel has no seccomp":                  {unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER},
		"^<nil> .*no Landlock":                         {unix.SYS_LANDLOCK_CREATE_RULESET, 0},
		"^<nil> .*fixed addresses.*seccomp=unconfined": {unix.SYS_PERSONALITY, noRandomize},
	}
	if runtime.GOARCH == "amd64" {
		denied["^this kernel cannot hand .* Linux 5.11"] = [2]int{unix.SYS_PRCTL, unix.PR_SET_SYSCALL_USER_DISPATCH}
		denied["^<nil> .*flag cpuid_fault"] = [2]int{archPrctl, setCPUID}
	} else {
		denied["^<nil> .*hide the counter.*Linux 6.12"] = [2]int{unix.SYS_PRCTL, unix.PR_SET_TSC}
	}
	for want, call := range denied {
		printed, err := output(exec.Command(without, fmt.Sprint(call[0]), fmt.Sprint(call[1]),
			self, "-test.run=^TestLacking$", "child"))
		require.NoError(t, err)
		require.Regexp(t, want, printed)
	}
}
