package manual_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// mysqlBugs has the tests of examples/mysql that must fail, each with a part of its report.
var mysqlBugs = map[string]string{
	"TestBugLostUpdate":     `anomaly: lost update(?s:.*)main\.go:\d+ +START TRANSACTION +\(repeatable read\)`,
	"TestBugLateFlush":      `after 10 confirmed deposits`,
	"TestReadyLostUpdate":   `balance is 110 concurrently(?s:.*)anomaly: lost update(?s:.*)UPDATE 1, unchanged`,
	"TestReadyDoubleCharge": `anomaly: unknown commit(?s:.*)INSERT INTO charges`,
}

func TestMySQL(t *testing.T) {
	need.Nightly(t)
	need.MySQL(t)
	need.Program(t, "mariadb")
	root, err := filepath.Abs(".")
	require.NoError(t, err)
	m := containerModule{windtunnel: windtunnelBinary(t)}.copyOf(t, "examples/mysql")
	mistakes := os.DirFS("internal/dev/e2e/manual/testdata/mysql")
	require.NoError(t, os.CopyFS(filepath.Join(m.folder, "mistakes"), mistakes))
	edit := exec.Command("go", "mod", "edit", "-replace", module+"="+root, filepath.Join(m.folder, "go.mod"))
	printed, err := edit.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	t.Run("servers", func(t *testing.T) {
		need.Full(t)
		m.passes(t, "./servers", "--seeds=1")
	})
	t.Run("bugs", func(t *testing.T) {
		need.Full(t)
		m.findsMySQLBugs(t)
	})
	t.Run("corrected", func(t *testing.T) {
		m.passes(t, ".", "--run=^TestFixed", need.AtFull("--seeds=1", "--seeds=300"))
	})
	t.Run("mistakes", func(t *testing.T) {
		reasons, _, printed := m.search(t, 3, "./mistakes", "--seeds=1")
		require.Contains(t, reasons["TestSetting"], "unknown variable 'no_such_thing=1'", printed)
		require.Contains(t, reasons["TestMigration"], "migration 1: line 3: ERROR 1146 (42S02): Table 'app.missing'")
		require.Contains(t, reasons["TestOpenTransaction"], "leave a transaction open")
	})
	t.Run("with mysql", func(t *testing.T) {
		_, printed := m.run(t, 3, "test", "./integration", "--run=TestDeposits", "--seeds=1")
		require.Contains(t, printed, "it looks for MySQL on localhost: add --with mysql")
		_, _, printed = m.search(t, 1, "./integration", "--run=TestDeposits", "--seeds=20", "--shrink=0",
			"--with=mysql://teller:secret@localhost/bank",
			"--setup=mariadb -uteller -psecret bank < migrations/001_bank.sql")
		require.Contains(t, printed, "anomaly: lost update")
	})
	t.Run("with docker", func(t *testing.T) {
		m.passes(t, "./integration", "--run=TestImage", "--with=docker", "--seeds=1")
	})
	t.Run("races", func(t *testing.T) {
		_, printed := m.run(t, 1, "races", "journey.yaml", "--with=mysql", "--seed=1", "--seeds=20", "--shrink=0",
			"--for=1h",
			"--setup=mariadb -uroot test < migrations/001_bank.sql", "--", ".", "-bug=lost-update")
		require.NotContains(t, printed, "one at a time")
		require.Contains(t, printed, "1 group: all 12 distinct orders")
		require.Contains(t, printed, "anomaly: lost update")
	})
}

// passes requires that tests are searched, and that none fails.
func (m containerModule) passes(t *testing.T, args ...string) {
	reasons, _, printed := m.search(t, 0, args...)
	require.NotEmpty(t, reasons, printed)
	for test, reason := range reasons {
		require.Empty(t, reason, test)
	}
}

func (m containerModule) findsMySQLBugs(t *testing.T) {
	seeds, shrink := need.AtFull(1, 3), need.AtFull("--shrink=0", "--shrink=10m")
	for seed := 1; seed <= seeds; seed++ {
		for test, report := range mysqlBugs {
			file, runs := "", 0
			for _, more := range []int{3, 7, 15, 25, 50} { // 100 runs in all: a search does not end at a failure
				runs += more
				command := exec.Command(m.windtunnel, "test", ".", "--run=^"+test+"$", "--for=1h", shrink,
					fmt.Sprint("--seed=", 1000*seed+runs), fmt.Sprint("--seeds=", more))
				command.Dir = m.folder
				printed, _ := command.CombinedOutput() // The report says more than the exit code.
				if _, replay, failed := strings.Cut(string(printed), "--replay "); failed {
					require.Regexp(t, report, string(printed))
					file = strings.Fields(replay)[0]
					break
				}
			}
			require.NotEmpty(t, file, "%s does not fail in %d runs", test, runs)
			t.Logf("%s fails within %d runs from base seed %d", test, runs, seed)
			if need.AtFull(false, true) {
				m.run(t, 1, "replay", file)
			}
			require.NoError(t, os.RemoveAll(filepath.Join(m.folder, "testdata")))
		}
	}
}
