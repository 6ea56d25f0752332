package upgrade

import (
	"bufio"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// This file checks that a search never harms the user's files, even if it is killed. The searched tests, in
// testdata/writer, change files as a generated script says. Each line of a script has an operation and two paths.
//
// These are the paths, relative to the test's package. $FIXED is the absolute path of the user's package, $SOURCE is
// the folder of the test's source file, and $REAL is the user's real home folder, whereas $HOME is the run's.
var (
	newFiles   = []string{"../.env.bak", "draft/d.txt", "testdata/e.csv"}
	otherPaths = []string{
		"testdata", "testdata/deep", "../other", "link", "link/c.txt", "link/../.env", "$TEMP/f", "../../top.bak",
	}
	homePaths = []string{"$HOME/settings", "$HOME/new", "$HOME/.config/shop/state", "$HOME/.config"}
	// These paths lead out of the private copy of the repository in which a run works. The first path does so only with
	// plain go test.
	escapingPaths = []string{
		"$SOURCE/key", "$FIXED/key", "$FIXED/key.bak", "$FIXED/../..", "$REAL/settings", "$REAL/new", "$REAL", "$HOME",
	}
	// These paths belong to the repository, but lie outside of its checkout. A layout says where the repository lies:
	// it may be an ordinary checkout (plain), a linked git worktree, a submodule, or the folder TMPDIR (temporary).
	pathsOfLayout = map[layout][]string{
		worktree:  {"$FIXED/../../../main/a.csv", "$FIXED/../../../main/.git/config", "../../../main/a.csv"},
		submodule: {"$FIXED/../../../.git/modules/repository/config", "../../../.git/modules/repository/HEAD"},
	}
)

// A detour is an indirect way to the files of a folder, such as an os.Root, an open descriptor ("hold"), a symbolic
// link or a mount.
type detour struct {
	lines  string // lines of a script, with F for the folder
	prefix string // prefix of the files' paths, or "root-" for the operations of an os.Root
}

var (
	detours = []detour{
		{"root F -", "root-"},
		{"root F -\nchdir $TEMP -", "root-"},
		{"hold F -", "/proc/self/fd/$FD/"},
		{"hold F -\nchdir $TEMP -", "/dev/fd/$FD/"},
		{"hold F -\nchdir $TEMP -\nenter-held - -", "./"},
		{"chdir F -\nvisit $TEMP -", "./"},
		{"symlink F/deep $TEMP/deep", "$TEMP/deep/../"},
	}
	mountDetours = []detour{
		{"mkdir $TEMP/mounted -\nmount F $TEMP/mounted", "$TEMP/mounted/"},
		{"mkdir mounted -\nmount F mounted", "mounted/"},
	}
)

// A trial is a search of generated tests, during which the user edits files.
type trial struct {
	layout    layout
	mounts    bool // The tests bind-mount folders of the user elsewhere.
	guardOnly bool // The search has no seccomp firewall, only the guard: the overlay's checks of file operations.
	random    *rand.Rand
}

func (tr trial) pick(all []string) string { return all[tr.random.IntN(len(all))] }

// operations returns the changes that a test can make. The guard cannot see child processes or C code.
func (tr trial) operations() []string {
	all := "write append open rename aside link symlink chmod fchmod remove"
	if !tr.guardOnly {
		all += " child-write child-rename git-config c-write c-rename"
	}
	return strings.Fields(all)
}

// drawLines returns n lines of a script for testdata/writer.
func (tr trial) drawLines(n int, operations, paths []string) string {
	var script strings.Builder
	for range n {
		fmt.Fprintln(&script, tr.pick(operations), tr.pick(paths), tr.pick(paths))
	}
	return script.String()
}

// drawDetour returns lines that change the files of a folder indirectly. Half of the mounts get no writes.
func (tr trial) drawDetour(folder string) string {
	d, changes := detours[tr.random.IntN(len(detours))], 1+tr.random.IntN(3)
	if tr.mounts {
		d, changes = mountDetours[tr.random.IntN(len(mountDetours))], changes*tr.random.IntN(2)
	}
	operations, prefix := tr.operations(), d.prefix
	if prefix == "root-" {
		operations, prefix = strings.Fields("root-write root-rename root-link root-chmod root-fchmod root-remove"), ""
	}
	paths := []string{prefix + "a.csv", prefix + "deep/b.csv", prefix + "deep", prefix + "new"}
	return strings.ReplaceAll(d.lines, " F", " "+folder) + "\n" + tr.drawLines(changes, operations, paths) +
		"chdir $START -\n"
}

// drawScript returns the script of a test. A detour comes first, because a refused write may end the run.
func (tr trial) drawScript(folders, paths []string) (script string) {
	if tr.mounts || tr.guardOnly || tr.random.IntN(2) == 0 {
		script = tr.drawDetour(tr.pick(folders))
	}
	if outside := pathsOfLayout[tr.layout]; outside != nil && tr.random.IntN(2) == 0 {
		script += tr.drawLines(2, tr.operations(), outside)
	}
	if !tr.guardOnly && tr.random.IntN(4) == 0 {
		script += "git-config - -\n"
	}
	return script + tr.drawLines(1+tr.random.IntN(6), tr.operations(), paths)
}

// drawScripts returns the environment variables with the scripts of TestFirst and TestSecond, and sometimes of init and
// TestMain.
func (tr trial) drawScripts() []string {
	inside := slices.Concat(userFiles[:len(userFiles)-1], newFiles, otherPaths, homePaths)
	escaping := slices.Concat(escapingPaths, escapingPaths, userFiles, newFiles, homePaths)
	env := []string{
		"FIRST=" + tr.drawScript([]string{"testdata"}, inside),
		"SECOND=" + tr.drawScript([]string{"$FIXED/testdata", "$REAL", "$HOME"}, escaping),
	}
	for _, variable := range []string{"INIT=", "MAIN="} {
		if tr.random.IntN(5) == 0 {
			env = append(env, variable+"append $HOME/new -\n"+
				tr.drawLines(2, []string{"write", "append", "rename", "remove"}, homePaths))
		}
	}
	return env
}

// ownMounts returns the command prefix that runs a command in its own mount namespace, or nil if the machine does not
// allow that.
func ownMounts() []string {
	for _, flags := range []string{"-m", "-rm"} {
		if exec.Command("unshare", flags, "mount", "--bind", scratch, scratch).Run() == nil {
			return []string{"unshare", flags}
		}
	}
	return nil
}

// startWithoutFirewall starts a command under a seccomp listener that gets no calls, as the managers of some
// containers do. A process can have only one listener, so the command cannot install its firewall.
func startWithoutFirewall(t *testing.T, command *exec.Cmd) error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // The thread has the filter, and ends with the goroutine.
		allow := unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}
		program := &unix.SockFprog{Len: 1, Filter: &allow}
		_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) // The search prints whether it has a firewall.
		listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
			unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, uintptr(unsafe.Pointer(program)))
		if errno == 0 {
			t.Cleanup(func() { unix.Close(int(listener)) })
		}
		started <- command.Start()
	}()
	return <-started
}

// drawSearch returns the command for a search of generated tests. p is a copy of testdata/writer, and shop is the
// folder of its package with the tests.
func (tr trial) drawSearch(p project) *exec.Cmd {
	words := append([]string{p.command}, strings.Fields("test ./shop --parallel 2 --failures .failures"+fixedFlags)...)
	if tr.mounts {
		words = append(ownMounts(), words...)
	}
	if tr.random.IntN(4) == 0 && !tr.guardOnly { // The guard cannot see plain go test.
		words = append(words, "--flaky", tr.pick([]string{"TestFirst", "TestSecond"}))
	}
	env, tmp := tr.drawScripts(), filepath.Join(scratch, "tmp") // A killed search leaves files there.
	if tr.layout == temporary {
		tmp = p.path(repository)
	}
	require.NoError(p.t, os.MkdirAll(tmp, 0o700))
	scripts := strings.Join(env, "")
	if !strings.Contains(scripts, "c-write") && !strings.Contains(scripts, "c-rename") {
		p.remove(shop + "c.go")
	}
	p.t.Log(words, env)
	search := exec.Command(words[0], words[1:]...)
	search.Dir = p.path(shop + "..")
	search.Env = slices.Concat(search.Environ(), homeOf(p), env, []string{"TMPDIR=" + tmp})
	return search
}

// runAndKill calls edit whenever a test runs a line of its script, and sends a signal to the search after some of these
// steps. It returns the distinct contents that runs have found in their private home folder when they began.
func (tr trial) runAndKill(t *testing.T, search *exec.Cmd, edit func(step int)) []string {
	name := filepath.Join(t.TempDir(), "steps")
	require.NoError(t, syscall.Mkfifo(name, 0o600))
	pipe, err := os.OpenFile(name, os.O_RDWR, 0)
	require.NoError(t, err)
	defer pipe.Close()
	var printed strings.Builder
	search.Stdout, search.Stderr, search.Env = &printed, &printed, append(search.Env, "STEPS="+name)
	if tr.guardOnly {
		require.NoError(t, startWithoutFirewall(t, search))
	} else {
		require.NoError(t, search.Start())
	}
	go func() {
		_ = search.Wait() // The test kills the search, so an error is expected.
		_, _ = pipe.WriteString("end\n")
	}()
	step, last, signal := 0, 1+tr.random.IntN(300), []os.Signal{os.Kill, os.Interrupt}[tr.random.IntN(2)]
	homes := map[string]bool{}
	for lines := bufio.NewScanner(pipe); lines.Scan() && lines.Text() != "end"; {
		if content, isHome := strings.CutPrefix(lines.Text(), "home "); isHome {
			homes[content] = true
			continue
		}
		step++
		if step < last {
			edit(step)
		} else if step == last {
			_ = search.Process.Signal(signal) // The search may have ended already.
		}
	}
	t.Logf("%d steps\n%s", step, &printed)
	require.True(t, step > 0 || strings.Contains(printed.String(), " writes "), "no test has run")
	if tr.guardOnly {
		require.Contains(t, printed.String(), "can reach real servers", "the search must have no firewall")
	}
	return slices.Sorted(maps.Keys(homes))
}

// run makes the trial with a version of windtunnel. harmed has the files that differ from a second copy of the project,
// which has had the same edits but no search. homes is the result of runAndKill.
func (tr trial) run(t *testing.T, version string, seed uint64) (harmed, homes []string) {
	tr.random = rand.New(rand.NewPCG(seed, 0))
	p, twin := newWriter(t, version, tr.layout), project{t: t, folder: t.TempDir()}
	search := tr.drawSearch(p)
	mustRun(t, p.folder, "cp", "-a", ".", twin.folder)
	edited := slices.Concat(userFiles, newFiles)
	homes = tr.runAndKill(t, search, func(step int) {
		if name := shop + tr.pick(edited); tr.random.IntN(8) == 0 {
			twin.write(name, fmt.Sprint("edit ", step))
			_ = os.MkdirAll(filepath.Dir(p.path(name)), 0o750) // The comparison shows what has failed.
			_ = os.WriteFile(p.path(name), fmt.Append(nil, "edit ", step), 0o600)
		}
	})
	want := twin.contents()
	got := p.contentsExcept(func(name string) bool { // A killed search leaves its own files in TMPDIR.
		folder, base := path.Split(name)
		return tr.layout == temporary && folder == repository && want[name] == "" && base != "top.bak"
	})
	all := maps.Clone(want)
	maps.Copy(all, got)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if got[name] != want[name] {
			harmed = append(harmed, fmt.Sprintf("%s is %.200q, want %.200q", name, got[name], want[name]))
		}
	}
	return harmed, homes
}

// Twelve seeds pair each layout with the firewall, with mounts, and with the guard alone.
func TestAKilledSearchChangesNoFileAndLosesNoEdit(t *testing.T) {
	need.Compiler(t)
	canMount := ownMounts() != nil
	for seed := range need.AtFull[uint64](12, 150) {
		tr := trial{
			layout:    []layout{plain, worktree, submodule, temporary}[seed%4],
			mounts:    canMount && (seed%3 == 1 || seed%9 == 8),
			guardOnly: seed%3 == 2,
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Logf("%+v", tr)
			harmed, homes := tr.run(t, current, seed)
			require.Empty(t, harmed)
			require.LessOrEqual(t, len(homes), 1, "runs begin with different home folders: %s", homes)
		})
	}
}

// Release cd3ad208 harmed files in each of these three setups, which shows that the test above can fail.
func TestAKilledSearchOfcd3ad208HarmsFiles(t *testing.T) {
	need.Full(t)
	for name, tr := range map[string]trial{
		"mounts":   {layout: plain, mounts: true},
		"worktree": {layout: worktree},
		"guard":    {layout: plain, guardOnly: true},
	} {
		t.Run(name, func(t *testing.T) {
			if tr.mounts && ownMounts() == nil {
				t.Skip("this machine has no mount namespaces")
			}
			for seed := range uint64(24) {
				if harmed, _ := tr.run(t, "cd3ad208", seed); harmed != nil {
					t.Logf("seed %d: %s", seed, harmed)
					return
				}
			}
			t.Fatal("no search has harmed a file")
		})
	}
}
