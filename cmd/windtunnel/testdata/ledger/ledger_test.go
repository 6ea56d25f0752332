package ledger

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/assert"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

var client = http.Client{Timeout: time.Second}

// post returns what went wrong.
func post(line string) string {
	answer, err := client.Post("http://a", "text/plain", strings.NewReader(line))
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body)
	return string(text)
}

// lines waits until the ledger answers.
func lines(t *testing.T) string {
	t.Helper()
	for range 100 {
		answer, err := client.Get("http://a")
		if err == nil {
			text, err := io.ReadAll(answer.Body)
			answer.Body.Close()
			if err == nil {
				return string(text)
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Fatal("the ledger does not answer")
	return ""
}

func keepsLines(t *testing.T, args ...string) {
	t.Helper()
	c := cluster.New(t)
	c.Start("a", "./cmd/ledger", args...)
	lines(t)
	c.Disturb(cluster.PowerCuts, cluster.Crashes, cluster.Pauses, cluster.Partitions, cluster.Clocks,
		cluster.SlowDisks, cluster.FullDisks, cluster.FailingDisks)
	var stored []string
	for i := range 40 {
		if line := fmt.Sprintf("line %d.", i); post(line) == "" {
			stored = append(stored, line)
		}
		time.Sleep(20 * time.Millisecond)
	}
	c.Calm()
	has := lines(t)
	for _, line := range stored {
		if !strings.Contains(has, line) {
			t.Fatalf("%q is lost; there are %d bytes", line, len(has))
		}
	}
}

func TestLinesAreKept(t *testing.T) { keepsLines(t, "-sync") }

func TestLinesAreKeptWithoutSync(t *testing.T) { keepsLines(t) }

func TestDisksHaveFaults(t *testing.T) {
	c := cluster.New(t)
	a := c.Start("a", "./cmd/ledger", "-sync")
	lines(t)
	wants := func(got, want string) {
		t.Helper()
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	wants(post("1"), "")
	a.Disk().SetFaults(cluster.DiskFaults{Full: true})
	wants(post("2"), "no space left on device")
	a.Disk().SetFaults(cluster.DiskFaults{Failing: 1000})
	wants(post("2"), "input/output error")
	a.Disk().SetFaults(cluster.DiskFaults{})
	wants(post("2"), "")
	stored, _ := a.Disk().ReadFile("/var/lib/ledger/lines")
	wants(string(stored), "1\n2\n")
	began := time.Now()
	a.Disk().SetFaults(cluster.DiskFaults{Slow: 100 * time.Millisecond})
	wants(post("3"), "")
	if took := time.Since(began); took < 200*time.Millisecond {
		t.Fatalf("a write and a sync of a slow disk take %v", took)
	}
	a.Disk().SetFaults(cluster.DiskFaults{})
	a.CutPowerAt(2, false) // the sync
	if post("4") == "" {
		t.Fatal("the ledger has stored a line without power")
	}
	a.Restart()
	wants(lines(t), "1\n2\n3\n")
	a.Disk().FailSync()
	wants(post("5"), "input/output error")
	a.Disk().Corrupt("/var/lib/ledger/lines", 0)
	wants(lines(t), "\xce\xf5\xcd\xf5")
}

// Each state of a power cut comes once, and has nothing of what the ledger has done in the one before.
func TestAPowerCutHasSeveralStates(t *testing.T) {
	a := cluster.New(t).Add("a")
	a.Disk().WriteFile("/var/lib/ledger/lines", nil)
	a.Start("./cmd/ledger")
	lines(t)
	post("1")
	post("2")
	a.PowerOff()
	client.CloseIdleConnections()
	seen := map[string]bool{}
	for range a.Disk().CrashStates(6) {
		a.Restart()
		has := lines(t)
		if seen[has] || strings.Contains(has, "later") {
			t.Fatalf("the ledger has %q after %v", has, seen)
		}
		seen[has] = true
		post("later")
		a.Kill()
	}
	assert.Sometimes(seen[""] && seen["1\n"] && seen["1\n2\n"], "three states")
}
