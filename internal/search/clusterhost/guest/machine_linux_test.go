package guest

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/simlib/db/postgres"
)

func needServers(t *testing.T) {
	need.Postgres(t)
	need.Redis(t)
}

// The library is the C code that is loaded into each guest to intercept its system calls.
func TestTheLibraryCompilesWithoutWarnings(t *testing.T) {
	need.CC(t)
	for _, arch := range slices.Compact([]string{runtime.GOARCH, "arm64"}) {
		t.Run(arch, func(t *testing.T) {
			if arch != runtime.GOARCH {
				need.Program(t, "aarch64-linux-gnu-gcc")
				t.Setenv("CC", "aarch64-linux-gnu-gcc")
			}
			path := filepath.Join(t.TempDir(), "library.so")
			require.NoError(t, compileLibrary(path, arch, "-Wall", "-Wextra", "-Wshadow", "-Werror", "-Wl,-z,defs"))
		})
	}
}

// publicFolder returns a folder that all users can read.
func publicFolder(t *testing.T) string {
	folder, err := os.MkdirTemp(temporaryFolder(), "public")
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(folder) })
	require.NoError(t, os.Chmod(folder, 0o777))
	return folder
}

func start(t *testing.T, config Config, snapshot *Snapshot) *Machine {
	var err error
	config.Folder, err = NewFolder(snapshot)
	require.NoError(t, err)
	config.Output, err = os.Create(filepath.Join(config.Folder.path, "output"))
	require.NoError(t, err)
	m, err := Start(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(func() {
		m.Stop()
		config.Output.Close()
		config.Folder.Release()
	})
	return m
}

func TestAServerWithThreadsHasTheTimeAndTheSeedOfTheRun(t *testing.T) {
	needServers(t)
	folder := publicFolder(t)
	_, err := output(exec.Command("cc", "-o", filepath.Join(folder, "threads"), "testdata/threads.c", "-lpthread"))
	require.NoError(t, err)
	program, err := Find("./threads", folder)
	require.NoError(t, err)
	const loopback = 127<<24 | 1
	replies := func(seed uint64) string {
		var sent bytes.Buffer
		send := func(e Event) { sent.Write(e.Data) }
		m := start(t, Config{Program: program, Seed: seed, Now: 1000e9, Send: send}, nil)
		require.False(t, m.Dial(9, 7001, loopback, 1), "nothing listens there")
		for conn := range uint64(3) {
			require.True(t, m.Dial(conn, 7000, loopback, 1))
			m.Accept()
			m.Receive(Event{Kind: shm.FrameData, Conn: conn, Data: []byte("x")})
			m.Receive(Event{Kind: shm.FrameEnd, Conn: conn})
		}
		m.RunTimers(2000e9)
		require.NoError(t, m.Err())
		require.Empty(t, m.RefusedAddresses())
		require.EqualValues(t, Never, m.Next()) // no timer is pending
		return sent.String()
	}
	first := replies(1)
	require.Regexp(t, `^1001 \d+\n1002 \d+\n1003 \d+\n$`, first)
	require.Equal(t, first, replies(1))
	require.NotEqual(t, first, replies(2))
}

// Postgres returns the PostgreSQL program, and a snapshot of its files after a migration. A file of the external test
// package sets it, to avoid an import cycle.
var Postgres func(t *testing.T, migration string) (*Program, *Snapshot)

// logIn opens a session on a server that runs outside of a cluster.
func logIn(t *testing.T, server *Standalone) *postgres.Session {
	conn, err := server.Dial()
	require.NoError(t, err)
	session, err := postgres.Connect(conn, "app")
	require.NoError(t, err)
	return session
}

// queryOn starts PostgreSQL after a migration, runs sql, and returns the first value of its result.
func queryOn(t *testing.T, migration, sql string) string {
	program, snapshot := Postgres(t, migration)
	server := &Standalone{}
	server.machine = start(t, Config{Program: program, Now: shm.Epoch, Send: server.receive}, snapshot)
	results, err := logIn(t, server).Query(sql)
	require.NoError(t, err)
	return results[0].Values[0][0]
}

const (
	randomRow = "CREATE TABLE t AS SELECT concat_ws(' ', now(), gen_random_uuid(), random()) AS v"
	readRow   = "SELECT concat_ws(' ', v, now(), gen_random_uuid(), pg_backend_pid()) FROM t"
)

func TestOnlyTheFirstStartKeepsTheRelationCache(t *testing.T) {
	needServers(t)
	program, snapshot := Postgres(t, "REINDEX TABLE pg_class")
	folder, err := NewFolder(snapshot)
	require.NoError(t, err)
	defer folder.Release()
	caches := func() []string {
		found, _ := filepath.Glob(filepath.Join(folder.Data(), "base", "*", "pg_internal.init"))
		return found
	}
	require.NoError(t, program.RunStandalone(t.Context(), folder, nil, 1, func(server *Standalone) error {
		require.Len(t, caches(), 2, "the databases postgres and app have one cache each")
		_, err := logIn(t, server).Query("REINDEX TABLE pg_class")
		require.Len(t, caches(), 1, "a change of the catalog removes its cache")
		return err
	}))
	require.NoError(t, program.RunStandalone(t.Context(), folder, nil, 1, func(*Standalone) error {
		require.Empty(t, caches())
		return nil
	}))
}

func TestAPgDumpWithCopyDataWorksAsAMigration(t *testing.T) {
	needServers(t)
	const dump = "\\restrict key\nSELECT pg_catalog.set_config('search_path', '', false);\n" +
		"CREATE TABLE public.t (v int);\nCOPY public.t (v) FROM stdin;\n%s\\.\n" +
		"CREATE INDEX CONCURRENTLY ON public.t (v);\n\\unrestrict key\n"
	rows := strings.Repeat("1000000\n", 150_000) // more than one message
	require.Equal(t, "150000", queryOn(t, fmt.Sprintf(dump, rows), "SELECT count(*) FROM t"))
}

// Config.Commit returns how long a commit takes. It is asked only for the commits of data that is sent with
// ReportsCommit.
func TestADelayedCommitIsNotVisibleUntilItEnds(t *testing.T) {
	needServers(t)
	program, snapshot := Postgres(t, "CREATE TABLE t (v int)")
	const writer = 2 // The reader has the first connection.
	reader := &Standalone{}
	m := start(t, Config{
		Program: program, Now: shm.Epoch,
		Commit: func(conn uint64, _ int64) time.Duration { return time.Second },
		Send: func(e Event) {
			if e.Conn != writer {
				reader.receive(e)
			}
		},
	}, snapshot)
	reader.machine = m
	session := logIn(t, reader)
	count := func(sql string) string {
		results, err := session.Query(sql)
		require.NoError(t, err)
		return results[0].Values[0][0]
	}
	require.True(t, m.Dial(writer, 5432, 1, 1))
	m.Accept()
	const login = "\x00\x00\x00\x24\x00\x03\x00\x00user\x00postgres\x00database\x00app\x00\x00"
	const insert = "Q\x00\x00\x00\x1dINSERT INTO t VALUES (1)\x00"
	m.Receive(Event{Kind: shm.FrameData, Conn: writer, Data: []byte(login + insert), ReportsCommit: true})
	m.RunTimers(m.now + int64(time.Second)/2)
	require.Equal(t, "0", count("SELECT count(*) FROM t"))
	m.RunTimers(m.now + 2*int64(time.Second))
	require.Equal(t, "1", count("SELECT count(*) FROM t"))
}

// TestHost is a helper process of the next test. It prints the result of a query, and waits to be killed.
func TestHost(t *testing.T) {
	need.Arguments(t)
	folder, err := group.TempFolder("nodes")
	require.NoError(t, err)
	fmt.Println(queryOn(t, randomRow, readRow), describeFiles(t, folder))
	io.Copy(io.Discard, os.Stdin)
}

// A run gives the same result under another user of the operating system. When its host is killed, no process of the
// server and no temporary file remains.
func TestAnotherUserGetsTheSameRunAndAKillLeavesNothing(t *testing.T) {
	needServers(t)
	want, home, temporary := queryOn(t, randomRow, readRow), publicFolder(t), publicFolder(t)
	want += " " + describeFiles(t, publicFolder(t))
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, copyFile(self, filepath.Join(home, "host")))
	require.NoError(t, os.Chmod(filepath.Join(home, "host"), 0o755))
	host := exec.Command(filepath.Join(home, "host"), "-test.run=^TestHost$", "child")
	host.Dir, host.Env = home, append(os.Environ(), "XDG_CACHE_HOME="+home, "TMPDIR="+temporary)
	if isRoot() {
		host.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	_, err = host.StdinPipe()
	require.NoError(t, err)
	printed, err := host.StdoutPipe()
	require.NoError(t, err)
	host.Stderr = new(bytes.Buffer) // makes Wait also wait for the cleanup process, which inherits it
	require.NoError(t, host.Start())
	line, _ := bufio.NewReader(printed).ReadString('\n')
	servers := processesIn(t, temporary)
	require.NoError(t, host.Process.Kill())
	host.Wait()
	require.Equal(t, want+"\n", line)

	require.Greater(t, len(servers), 3)
	for _, pidfd := range servers {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, int(time.Minute.Milliseconds()))
		require.True(t, n == 1 || err == unix.EINTR, "a process of the server is left")
	}
	left, err := os.ReadDir(temporary)
	require.NoError(t, err)
	require.Empty(t, left)
}

// processesIn returns descriptors for the processes that work below a folder.
func processesIn(t *testing.T, folder string) (pidfds []int) {
	links, _ := filepath.Glob("/proc/[0-9]*/cwd")
	for _, link := range links {
		if target, _ := os.Readlink(link); strings.HasPrefix(target, folder) {
			var pid int
			fmt.Sscanf(link, "/proc/%d", &pid)
			pidfd, err := unix.PidfdOpen(pid, 0)
			require.NoError(t, err)
			t.Cleanup(func() { unix.Close(pidfd) })
			pidfds = append(pidfds, pidfd)
		}
	}
	return pidfds
}

// An initializer is a program such as initdb. If it exits with an error code but without output, it must count as
// failed, or its incomplete files would stay in the cache.
func TestAnInitializerThatDiesSilentlyHasFailed(t *testing.T) {
	needServers(t)
	shell, err := Find("sh", "/")
	require.NoError(t, err)
	for script, want := range map[string]error{"exit 0": nil, "exit 2": ErrNoStart} {
		folder, err := NewFolder(nil)
		require.NoError(t, err)
		err = shell.RunStandalone(t.Context(), folder, []string{"-c", script}, 0, (*Standalone).Wait)
		require.ErrorIs(t, err, want)
		require.NoError(t, folder.Release())
	}
}
