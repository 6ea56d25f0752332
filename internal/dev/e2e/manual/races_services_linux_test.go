package manual_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// search runs windtunnel races on any program, requires the exit code wantCode, and returns the output. words has the
// flags, "--" and the beginning of the program's command.
func (s sqliteService) search(wantCode int, words string, args ...string) string {
	const command = "races journey.yaml --seed=1 --seeds=1 --for=1h --shrink=0 "
	return s.run(wantCode, slices.Concat(strings.Fields(command+words), args)...)
}

// advisedFlag returns the flag that a message advises, with its value. words is the text just before the flag.
func advisedFlag(t *testing.T, printed, words string) string {
	match := regexp.MustCompile(words + ` (--\S+ \S+)`).FindStringSubmatch(printed)
	require.NotNil(t, match, printed)
	return match[1]
}

func TestRacesFindsABugBehindPHPsSessionLockWithTwoBrowsers(t *testing.T) {
	need.Nightly(t)
	const php = " " + withSQLite + " -- php -S 127.0.0.1:8080 index.php"
	s := newSQLiteService(t, "enter deposit")
	need.Program(t, "php")
	need.Program(t, "/usr/lib/php/*/sqlite3.so")
	printed := s.search(3, "--run=^deposit"+php)
	assert.Contains(t, printed, "cannot tell: no group could be searched")
	assert.Contains(t, printed, "log in with a step named login")
	workers := advisedFlag(t, printed, "add")

	s = newSQLiteService(t, "enter login deposit add")
	assert.Contains(t, s.search(3, "--orders=0 --run=^deposit,deposit"+php), "no order was run")
	assert.Contains(t, s.search(0, workers+" --run=^add"+php), "the service locks the session")
	assert.Contains(t, s.search(1, workers+" --run=^deposit,deposit"+php), "twice from two browsers: wrong data")
	failures, _ := filepath.Glob(filepath.Join(s.folder, "testdata", "failures", "*.json"))
	require.Len(t, failures, 1)
	assert.Contains(t, s.run(1, "test", "--replay", failures[0]), "identical")
}

// compile runs the C compiler in the service's folder.
func (s sqliteService) compile(args string) {
	need.Program(s.t, "/usr/lib/*/libsqlite3.a")
	require.NoError(s.t, os.Chmod(filepath.Dir(s.folder), 0o755)) // Under root, the user nobody runs the program.
	command := exec.Command("cc", strings.Fields(args)...)
	command.Dir = s.folder
	printed, err := command.CombinedOutput()
	require.NoError(s.t, err, "%s", printed)
}

func TestRacesSearchesAServiceThatLoadsAnExtension(t *testing.T) {
	s := newSQLiteService(t, "add")
	s.compile("-shared -fPIC -o extension.so extension.c")
	// The arguments of app.py are its database file, its journal mode and its busy timeout.
	assert.Contains(t, s.races(0, "app.db wal 5", withSQLite), allOrders)
}

func TestRacesSearchesAServiceWithItsOwnSQLite(t *testing.T) {
	s := newSQLiteService(t, "deposit")
	s.compile("-o bundled bundled.c -l:libsqlite3.a -lm -pthread")
	const deposit = "CREATE TEMP TABLE seen AS SELECT n FROM t; UPDATE t SET n = (SELECT n + 1 FROM seen);"
	for _, mode := range []string{"delete", "wal"} {
		const words = withSQLite + " --seeds=8 -- ./bundled"
		start := "PRAGMA journal_mode = " + mode + "; CREATE TABLE t AS SELECT 0 AS n"
		assert.Regexp(t, "(?s)whether the service handles requests at the same time.*not all orders were run",
			s.search(0, words, start, "BEGIN IMMEDIATE;"+deposit+"COMMIT"))
		assert.Contains(t, s.search(1, words, start, deposit), "wrong data in t.n")
		require.NoError(t, os.RemoveAll(filepath.Join(s.folder, "testdata")))
	}
}

func TestRacesShowsWhyAJourneyFails(t *testing.T) {
	s := newSQLiteService(t, "misconfigured")
	for flag, code := range map[string]int{withSQLite: 3, "--copies=2": 2} {
		assert.Regexp(t, `(?s)step "misconfigured" fails.*the database is app.db.*write /missing/other.db: no such`,
			s.races(code, "app.db wal 5", flag))
	}
}

func TestRacesCannotTellWithOneWorker(t *testing.T) {
	s := newSQLiteService(t, "deposit")
	printed := s.races(3, "app.db wal 5", withSQLite, "--env=ONE_WORKER=1")
	assert.Contains(t, printed, "more workers")
	assert.NotRegexp(t, "--instances|--seeds|no failures", printed)
	assert.Contains(t, s.races(3, "app.db wal 5", withSQLite, "--env=ONE_WORKER=1", "--orders=0"), "no order was run")

	for _, shard := range []string{"1", "2"} { // The second shard has no group.
		printed = s.races(0, "app.db wal 5", withSQLite, "--env=ONE_WORKER=1", "--shard="+shard+"/2", "--out="+shard)
		assert.Contains(t, printed, "merge gives the verdict")
	}
	assert.Contains(t, s.run(3, "merge", "1", "2"), "cannot tell: no group could be searched")
}

func TestRacesAcceptsThePathThatItAdvises(t *testing.T) {
	need.Nightly(t)
	for _, c := range []struct{ file, flag string }{
		{"app.db", ""}, {"../app.db", "--with=sqlite:../typo.db"}, {"$PWD/app.db", withSQLite},
	} {
		s := newSQLiteService(t, "deposit")
		command := " -- /usr/bin/python3 app.py " + strings.Replace(c.file, "$PWD", s.folder, 1) + " wal 5"
		flag := advisedFlag(t, s.search(2, c.flag+command), "pass")
		assert.Equal(t, "--with sqlite:"+strings.Replace(c.file, "$PWD", s.folder, 1), flag)
		assert.Contains(t, s.search(1, flag+command), "lost update")
	}
}

func TestRacesAdvisesHowToSearchASecondDatabase(t *testing.T) {
	const command = " --run=^mirror,mirror$ -- /usr/bin/python3 app.py app.db wal 5"
	s := newSQLiteService(t, "prepare mirror")
	flag := advisedFlag(t, s.search(0, withSQLite+command), "search again with")
	assert.Contains(t, s.search(1, flag+command), "lost update")
}

func TestRacesNamesTheFileThatAGoServiceCannotFind(t *testing.T) {
	need.Compiler(t)
	s := sqliteService{copyExample(t, "examples/wiki"), t}
	const source = `package main
import ("log"; "os")
func init() {
	if _, err := os.ReadFile(".config/key"); err != nil || os.WriteFile("uploads/a", nil, 0o600) != nil {
		log.Fatal("no settings")
	}
}`
	for _, folder := range []string{".config", "uploads"} {
		require.NoError(t, os.Mkdir(filepath.Join(s.folder, folder), 0o700))
	}
	for _, file := range []string{"settings.go", ".config/key"} {
		require.NoError(t, os.WriteFile(filepath.Join(s.folder, file), []byte(source), 0o600))
	}
	const words = "--with=sqlite:wiki.db --run=^like,like$ -- ."
	assert.Regexp(t, `(?s)no settings.*read .config/key: no such file.*--files`, s.search(3, words))
	for i := range 2001 {
		require.NoError(t, os.WriteFile(filepath.Join(s.folder, fmt.Sprint(i, ".txt")), nil, 0o600))
	}
	assert.Contains(t, s.search(3, words), "name those that the service needs with --files")
	s.search(0, "--files=.config,uploads "+words)
}

// The polling loop of the service ends by itself after a second, which keeps the runs short.
func TestRacesNamesALoopThatPolls(t *testing.T) {
	need.Nightly(t)
	s := sqliteService{copyExample(t, "examples/wiki"), t}
	const source = `package main
import ("os"; "sync/atomic"; "time")
func init() {
	pause, _ := time.ParseDuration(os.Getenv("PAUSE"))
	go func() {
		time.Sleep(10 * time.Second)
		stop, end := new(atomic.Bool), time.Now().Add(time.Second)
		for !stop.Load() && time.Now().Before(end) { if pause > 0 { time.Sleep(pause) } }
	}()
}`
	require.NoError(t, os.WriteFile(filepath.Join(s.folder, "poll.go"), []byte(source), 0o600))
	const words = " --with=sqlite:wiki.db --run=^like,like$ -- ."
	assert.Contains(t, s.search(0, "--env=PAUSE=0s"+words), "without waiting, at poll.go:8")
	assert.NotContains(t, s.search(0, "--env=PAUSE=2ms"+words), "without waiting")
}

// invoicesService numbers its invoices by max(id) + 1. Its arguments are the driver, its source, and an isolation
// level. It repeats a transaction that fails.
const invoicesService = `package main
import ("database/sql"; "fmt"; "net/http"; "os"; _ "DRIVER")
func main() {
	db, _ := sql.Open(os.Args[1], os.Args[2])
	http.ListenAndServe(":8080", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		for {
			tx, _ := db.BeginTx(r.Context(), map[string]*sql.TxOptions{
				"serializable": {Isolation: sql.LevelSerializable},
			}[os.Args[3]])
			var n int
			err := tx.QueryRow("SELECT coalesce(max(id), 0) + 1 FROM invoices").Scan(&n)
			if err == nil {
				_, err = tx.Exec(fmt.Sprintf("INSERT INTO invoices (number) VALUES ('INV-%04d')", n))
			}
			if err == nil && tx.Commit() == nil {
				return
			}
			tx.Rollback()
		}
	}))
}`

func TestRacesFindsADuplicateNumberOnServers(t *testing.T) {
	need.Full(t)
	need.Postgres(t)
	need.MySQL(t)
	for _, kind := range []string{"postgres", "mysql"} {
		server, journey := generatedServers[kind], newSQLiteService(t, "invoice").folder
		s := sqliteService{copyExample(t, server.example), t}
		s.folder = filepath.Join(s.folder, "invoices")
		require.NoError(t, os.Mkdir(s.folder, 0o700))
		require.NoError(t, os.Rename(filepath.Join(journey, "journey.yaml"), filepath.Join(s.folder, "journey.yaml")))
		source := strings.Replace(invoicesService, "DRIVER", server.module, 1)
		require.NoError(t, os.WriteFile(filepath.Join(s.folder, "main.go"), []byte(source), 0o600))
		setup := "--setup=echo 'CREATE TABLE invoices (id serial PRIMARY KEY, number text)' | " + server.setup
		args := slices.Concat(server.with, []string{setup, "--", ".", server.driver, server.source})
		s.search(0, "--skip=:", append(args, "serializable")...)
		assert.Contains(t, s.search(1, "--skip=:", append(args, "default")...), "wrong data in invoices.number", kind)
	}
}
