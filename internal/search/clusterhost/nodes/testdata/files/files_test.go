// Package files has the cluster tests of the files of guests. guest_disk_linux_test.go of package nodes runs them.
package files

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// shell runs a script on a node, kills the shell, and returns what it has printed.
func shell(c *cluster.Cluster, n *cluster.Node, script string) string {
	n.StartServer("sh", "-c", script+"\necho END; exec sleep 1000")
	return finish(c, n)
}

func finish(c *cluster.Cluster, n *cluster.Node) string {
	c.Eventually("the script has ended", time.Minute, func() error {
		if !strings.HasSuffix(n.Output(), "END\n") {
			return fmt.Errorf("it has printed %q", n.Output())
		}
		return nil
	})
	n.Kill()
	return strings.TrimSuffix(n.Output(), "END\n")
}

func expect(t *testing.T, got string, want ...string) {
	t.Helper()
	if lines := strings.Join(want, "\n"); strings.TrimSpace(got) != lines {
		t.Errorf("got:\n%s\nwant:\n%s", got, lines)
	}
}

func content(n *cluster.Node, name string) string {
	data, _ := n.Disk().ReadFile(name)
	return string(data)
}

func TestTheFolderOfTheTestIsReadAndNeverChanged(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	n.Disk().WriteFile("service.conf", []byte("configured"))
	expect(t, shell(c, n, `
		sh service/main.sh
		mkdir service/cache && echo greeting=changed >> service/sibling.sh && cd service && ls && cd ../..
		sh service/cache/../main.sh
		mv service/main.sh service/first.sh; rmdir service; mv service moved; ls moved; test -e service || echo gone`),
		"hello from /service/main.sh, configured", "cache", "main.sh", "sibling.sh",
		"changed from /service/main.sh, configured", "rmdir: failed to remove 'service': Directory not empty",
		"cache", "first.sh", "sibling.sh", "gone")
	expect(t, content(n, "/moved/sibling.sh"), "greeting=hello", "greeting=changed")
	if entries, _ := os.ReadDir("service"); len(entries) != 2 {
		t.Errorf("the folder of the test has %v", entries)
	}
}

func TestPathsStayOnTheDisk(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	expect(t, shell(c, n, `
		find /tmp /run /var/run/ /var/lib /var/log -mindepth 1
		ln -s /../.. /tmp/up && ln -s ../../../../var/lib /tmp/lib && readlink /tmp/up
		echo 1 > /tmp/up/../one; echo 2 > /tmp/lib/two; echo 3 > /usr/lib/../three
		cd /tmp/lib && /bin/pwd`),
		"/run/lock", "/var/run/lock", "/../..", "/var/lib")
	expect(t, content(n, "one")+content(n, "var/lib/two")+content(n, "usr/three"), "1", "2", "3")
}

// The caller also compares the output of runs in other folders.
func TestNothingOfTheMachineShows(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	n.Disk().WriteFile("given", nil)
	expect(t, shell(c, n, `
		id; sleep 10; touch /tmp/a; mkdir /tmp/b
		for f in given /tmp/a /tmp/b; do echo $(stat -c '%U %G %a' $f) $(($(date +%s) - $(stat -c %Z $f) > 5)); done
		stat -f -c '%T %b' /tmp; stat -c %D /var/lib /dev/shm`),
		"uid=1000(guest) gid=1000(guest) groups=1000(guest)",
		"guest guest 600 1", "guest guest 644 0", "guest guest 755 0", "ext2/ext3 26214400", "801", "1")
	fmt.Println(shell(c, n, "rm /tmp/a; touch /tmp/c /tmp/d /tmp/e; ls -fi /tmp; stat /tmp /tmp/* service service/*"))
}

func TestOnlyWhatIsSyncedSurvivesEachPowerCut(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	shell(c, n, `
		echo old > changed; sync
		/bin/echo new >> changed
		echo plain > plain; cp plain copied
		echo direct | dd of=direct conv=fsync status=none
		echo dsync | dd of=dsync oflag=dsync status=none
		/bin/echo inherited > inherited; sync inherited`)
	n.PowerOff()
	seen := map[string]bool{}
	for range n.Disk().CrashStates(20) {
		expect(t, content(n, "direct")+content(n, "dsync")+content(n, "inherited"), "direct", "dsync", "inherited")
		for _, name := range []string{"changed", "plain", "copied"} {
			seen[name+": "+content(n, name)] = true
		}
	}
	for _, want := range []string{
		"changed: old\n", "changed: old\nnew\n", "plain: ", "plain: plain\n", "copied: ", "copied: plain\n",
	} {
		if !seen[want] {
			t.Errorf("no state has %q: %v", want, seen)
		}
	}
}

func TestThePowerFailsAtAnOperation(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	n.StartServer("sh", "-c", "sleep 1; echo a; echo b > b; echo c; sleep 1000")
	n.CutPowerAt(3, true)
	n.Wait()
	expect(t, n.Output(), "a")
}

func TestFaultsOfTheDiskReachAGuest(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	n.Disk().WriteFile("file", []byte("1234"))
	n.Disk().SetFaults(cluster.DiskFaults{Full: true})
	expect(t, shell(c, n, "printf ab 1<> file; /bin/echo more >> file; cat file"),
		"/bin/echo: write error: No space left on device", "ab34")
	n.Disk().SetFaults(cluster.DiskFaults{Failing: 1000})
	expect(t, shell(c, n, "cat file"), "cat: file: Input/output error")
	n.Disk().SetFaults(cluster.DiskFaults{Slow: 5 * time.Second})
	expect(t, shell(c, n, "exec 3<> file; start=$(date +%s); printf cd >&3; echo $(($(date +%s) - start))"), "5")
	n.Disk().SetFaults(cluster.DiskFaults{})
	n.Disk().FailSync()
	expect(t, shell(c, n, "sync file; sync file"), "sync: error syncing 'file': Input/output error")
	n.Disk().Corrupt("file", 0)
	expect(t, shell(c, n, "od -An -tx1 file"), "9c 9b cc cb")
}

func TestLocksAndNamedPipesWaitInVirtualTime(t *testing.T) {
	c := cluster.New(t)
	expect(t, shell(c, c.Add("n"), `
		flock lock sh -c 'sleep 30; echo first' & sleep 1; flock -n lock true || echo busy; flock lock echo second
		mkfifo pipe; echo piped > pipe & sleep 1; cat pipe
		timeout 1 cat pipe || echo nobody; (sleep 1; echo late > pipe) & cat pipe`),
		"busy", "first", "second", "piped", "nobody", "late")
}

func TestAFileKeepsItsNumberOverAPowerCut(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	before := shell(c, n, "touch a b; stat -c '%i %y' b a; sync")
	n.PowerOff()
	expect(t, shell(c, n, "ls > /dev/null; stat -c '%i %y' b a"), strings.TrimSpace(before))
}

// Without inotify, tail would look at the file only once an hour.
func TestInotifyReportsChangesOfTheGuestAndOfTheTest(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	n.StartServer("sh", "-c", ": > log; (sleep 1; echo 1 >> log; sleep 5000) & tail -f -s 3600 log")
	time.Sleep(2 * time.Second)
	expect(t, n.Output(), "1")
	n.Disk().WriteFile("log", []byte("1\nEND\n"))
	expect(t, finish(c, n), "1")
}

func TestAGuestSeesWhenTheTestChangesAFile(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("n")
	n.StartServer("sh", "-c", "echo 1 > a; sleep 1; : > b; sleep 2; [ a -nt b ] && cat a; echo END; exec sleep 1000")
	time.Sleep(2 * time.Second)
	n.Disk().WriteFile("a", []byte("2\n"))
	expect(t, finish(c, n), "2")
}
