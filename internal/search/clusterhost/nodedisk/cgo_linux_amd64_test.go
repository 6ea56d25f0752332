package nodedisk_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// losesUnsynced makes a power cut lose everything that was not synced.
type losesUnsynced struct{}

func (losesUnsynced) Choose(choice.Choice) int { return 1 }

func TestCCodeUsesTheSimulatedDisk(t *testing.T) {
	need.CC(t)
	binary, library := build(t, "cgo"), filepath.Join(t.TempDir(), "empty.so")
	out, err := exec.Command("cc", "-shared", "-o", library, "-xc", "/dev/null").CombinedOutput()
	require.NoError(t, err, "%s", out)
	for name, c := range map[string]struct {
		// The steps are arguments of the program testdata/cgo; the power fails at the semicolon. For each step, the
		// program prints an errno or what it has read.
		steps, prints string
		faults        nodedisk.Faults
		isUnrecorded  bool // a file changes without the simulated disk recording it
	}{
		"an absolute path":      {steps: "sync /data/a;read /data/a", prints: "0 has:text"},
		"links and dots":        {steps: "sync ../../link/a,resolve link/a;read /data/a", prints: "0 /data/a has:text"},
		"no sync":               {steps: "write /data/a,read /data/a;read /data/a", prints: "0 has:text has:"},
		"no sync of the folder": {steps: "sync /data/a,rename /data/a;read /data/a", prints: "0 0 has:text"},
		"a full disk":           {steps: "sync /data/a;", prints: "28", faults: nodedisk.Faults{Full: true}},
		"a failing disk":        {steps: "sync /data/a;", prints: "5", faults: nodedisk.Faults{Failing: 1000}},
		"a real file":           {steps: "sync " + library + ",load " + library + ";", prints: "2 0"},
		"signals":               {steps: "signals /data/a;read /data/a", prints: "0 has:text"},
		"a callback":            {steps: "callback /a;read /a,read /data/nested", prints: "0 has:text has:text"},
		"a child":               {steps: "child /data/a;read /data/a", prints: "0 has:text", isUnrecorded: true},
		"threads that sync": {
			steps: "thread /a,thread /b;read /a,read /b", prints: "0 0 has:text has:text", isUnrecorded: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, binary, 1, nodedisk.Options{})
			require.NoError(t, n.SetFaults(c.faults))
			before, after, _ := strings.Cut(c.steps, ";")
			printed := n.run(strings.Split(before, ",")...)
			lost, err := n.Crash(losesUnsynced{})
			require.NoError(t, err)
			if after != "" {
				printed += n.run(strings.Split(after, ",")...)
			}
			require.Equal(t, c.prints, strings.Join(strings.Fields(printed), " "))
			require.Equal(t, c.isUnrecorded, len(lost.Outside) > 0, lost.Outside)
		})
	}
	t.Run("the power fails within C code", func(t *testing.T) {
		n := newNode(t, binary, 1, nodedisk.Options{})
		n.CutPowerAtSync(2)
		require.Empty(t, n.run("sync /data/a"))
		require.True(t, n.Status().Cut)
		require.Contains(t, n.Status().Stack, "main.perform")
	})
	t.Run("random bytes follow from the seed", func(t *testing.T) {
		draw := func(seed uint64) string { return newNode(t, binary, seed, nodedisk.Options{}).run("draw") }
		first := draw(1)
		require.Equal(t, first, draw(1))
		require.NotEqual(t, first, draw(2))
	})
}

func TestSQLiteLosesCommitsOnlyWithoutSyncs(t *testing.T) {
	need.Full(t)
	need.CC(t)
	need.Program(t, "/usr/lib/*/libsqlite3.a")
	binary := build(t, "sqlite")
	for pragmas, mayLose := range map[string]bool{
		"PRAGMA synchronous=EXTRA":                           false,
		"PRAGMA synchronous=OFF":                             true,
		"PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL":   false,
		"PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL": true,
	} {
		trial, hasLost := newNode(t, binary, 1, nodedisk.Options{}), false
		require.Equal(t, 9, count(trial.run(pragmas), "stored"))
		for seed := range uint64(40) {
			n := newNode(t, binary, seed, nodedisk.Options{})
			n.CutPower(1+choice.Mix(seed, 1)%trial.Status().Operations, seed%2 == 1)
			stored := count(n.run(pragmas), "stored")
			lost, err := n.Crash(choice.NewSeeded(seed))
			require.NoError(t, err)
			require.Empty(t, lost.Outside)
			hasLost = hasLost || count(n.run(), "has") <= stored
		}
		require.Equal(t, mayLose, hasLost, pragmas)
	}
}
