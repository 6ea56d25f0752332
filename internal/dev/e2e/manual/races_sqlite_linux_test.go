package manual_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// sqliteService is a copy of testdata/sqlite, with a journey.
type sqliteService struct {
	exampleCopy
	t *testing.T
}

// newSQLiteService returns a service whose journey calls some functions of app.py. steps has their names, separated by
// spaces. A step such as bid?n=5 is named bid5 in the journey, and the step GET reads what the step add has written.
func newSQLiteService(t *testing.T, steps string) sqliteService {
	need.CC(t)
	need.Program(t, "/usr/bin/python3")
	s := sqliteService{exampleCopy{t.TempDir(), windtunnelBinary(t)}, t}
	require.NoError(t, os.CopyFS(s.folder, os.DirFS("internal/dev/e2e/manual/testdata/sqlite")))
	journey := "name: j\ntarget: http://127.0.0.1:8080\nworkflows:\n- name: day\n  steps:\n"
	for step := range strings.FieldsSeq(steps) {
		name, request := strings.Replace(step, "?n=", "", 1), "POST, url: '/"+step+"'"
		if step == "GET" {
			request = "GET, url: /add"
		}
		journey += fmt.Sprintf("  - {name: %s, http: {method: %s}}\n", name, request)
	}
	require.NoError(t, os.WriteFile(filepath.Join(s.folder, "journey.yaml"), []byte(journey), 0o600))
	return s
}

func (s sqliteService) run(wantCode int, args ...string) string {
	command := exec.Command(s.windtunnel, args...)
	command.Dir = s.folder
	printed, _ := command.CombinedOutput() // The exit code is checked.
	require.Equal(s.t, wantCode, command.ProcessState.ExitCode(), "%s", printed)
	return string(printed)
}

// races runs windtunnel races. service has the arguments of app.py as one string: the database file, the journal mode
// and the busy timeout in seconds.
func (s sqliteService) races(wantCode int, service string, flags ...string) string {
	return s.run(wantCode, slices.Concat(strings.Fields("races -v journey.yaml --seed=1 --seeds=1 --for=1h --shrink=0"),
		flags, strings.Fields("-- /usr/bin/python3 app.py "+service))...)
}

const (
	withSQLite = "--with=sqlite:app.db"
	allOrders  = "distinct orders of the statements were run"
)

func TestRacesJudgesAServiceOnSQLite(t *testing.T) {
	for _, c := range []struct {
		steps, groups, service string // groups is for --run; service has the journal mode and the busy timeout
		code                   int
		want                   []string
	}{
		{"deposit", ".", "wal 5", 1, []string{"wrong data (lost update)", "UPDATE accounts SET balance = 110"}},
		{"deferred", ".", "delete 5", 1, []string{"database is locked", "BEGIN IMMEDIATE"}},
		{"add", ".", "wal 0", 1, []string{"database is locked", "PRAGMA busy_timeout"}},
		{"sweep", ".", "wal 5", 1, []string{"server error", "database is locked"}},
		{"misfile", ".", "delete 5", 1, []string{"wrong data", "notes"}},
		{"invoice", "^invoice,invoice$", "wal 5", 1, []string{"wrong data", "INV-0001"}},
		{"invoice_locked", "locked$", "wal 5", 0, []string{allOrders}},
		{"immediate upload", ".", "delete 5", 0, []string{"3 groups: all", allOrders}},
		{"ann bob", "^ann,bob$", "wal 5", 0, []string{allOrders}},
	} {
		t.Run(c.steps, func(t *testing.T) {
			printed := newSQLiteService(t, c.steps).races(c.code, "app.db "+c.service, withSQLite, "--run="+c.groups)
			for _, want := range c.want {
				assert.Contains(t, printed, want)
			}
		})
	}
}

// Announcing each statement to the host takes virtual time, so this transaction outlasts a busy timeout that it would
// never reach on a real machine.
func TestRacesDoesNotBlameSQLiteForItsOwnDelays(t *testing.T) {
	need.Full(t)
	printed := newSQLiteService(t, "load").races(3, "app.db wal 0.1", withSQLite, "--orders=0", "--seeds=2")
	assert.NotContains(t, printed, "--- FAIL")
	assert.Contains(t, printed, "timeout")
}

func TestRacesSaysWhyItCannotCompareSQLite(t *testing.T) {
	for _, c := range []struct{ step, file, flag, want string }{
		{"add", "app.db", "--copies=2", "opens the SQLite database app.db: pass --with sqlite:app.db"},
		{"add", "app.db", "--with=sqlite:data/app.db", "does not write data/app.db, but opens app.db"},
		{"add", ":memory:", withSQLite, "in memory"},
		{"encrypt", "app.db", withSQLite, "app.db: it is encrypted"},
	} {
		t.Run(c.want, func(t *testing.T) {
			assert.Contains(t, newSQLiteService(t, c.step).races(2, c.file+" delete 5", c.flag), c.want)
		})
	}
}

func TestRacesNeverChangesTheUsersSQLiteFile(t *testing.T) {
	const create = `/usr/bin/python3 -c "import sqlite3; sqlite3.connect('app.db').executescript('''
		CREATE TABLE accounts (name TEXT PRIMARY KEY, balance); INSERT INTO accounts VALUES ('ann', 700)''')"`
	s := newSQLiteService(t, "deposit")
	file := filepath.Join(s.folder, "app.db")
	assert.Contains(t, s.races(1, "app.db wal 5", withSQLite, "--setup="+create), "SET balance = 710")
	assert.NoFileExists(t, file)
	require.NoError(t, os.RemoveAll(filepath.Join(s.folder, "testdata")))

	require.NoError(t, exec.Command("sh", "-c", "cd "+s.folder+" && "+create).Run())
	before, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Contains(t, s.races(3, "app.db wal 5", withSQLite, "--setup="+create), "--setup would change app.db")
	assert.Contains(t, s.races(3, "app.db wal 5", "--with=sqlite", "--setup=true"), "write --with sqlite:FILE")
	assert.Contains(t, s.races(1, "app.db wal 5", "--with=sqlite:///app.db"), "SET balance = 710")
	failures, _ := filepath.Glob(filepath.Join(s.folder, "testdata", "failures", "*.json"))
	require.Len(t, failures, 1)
	assert.Contains(t, s.run(1, "test", "--replay", failures[0]), "identical")
	after, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, before, after)

	program, err := os.ReadFile(filepath.Join(s.folder, "app.py"))
	require.NoError(t, err)
	fixed := strings.Replace(string(program), "\ndef in_transaction", "\ndeposit = add\n\ndef in_transaction", 1)
	require.NoError(t, os.WriteFile(filepath.Join(s.folder, "app.py"), []byte(fixed), 0o600))
	assert.Contains(t, s.run(0, "verify", failures[0]), "fixed")
}

func TestRacesRetriesARequestOnSQLite(t *testing.T) {
	need.Full(t)
	s, flags := newSQLiteService(t, "add ann"), []string{withSQLite, "--idempotent=add,ann", "--seeds=30"}
	assert.Contains(t, s.races(1, "app.db delete 5", append(flags, "--run=add:retry")...), "retried: wrong data")
	s.races(0, "app.db delete 5", append(flags, "--run=ann:retry")...)
}
