package manual_test

import (
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

const pythonService = " " + withSQLite + " -- /usr/bin/python3 app.py app.db wal 5"

// attempt is one invocation of windtunnel races on the sample service app.py: the steps of its journey, its flags, and
// the exit code that it must have (0: passed, 1: found a race, 3: no verdict).
type attempt struct {
	steps, flags string
	code         int
}

// remedyCase is a search that prints a remedy (advice to the user), and the search of a user who has followed it.
type remedyCase struct {
	before attempt
	remedy string
	after  attempt
}

// followRemedies checks that each remedy helps: either the search then finds a race, or it no longer prints the remedy.
func followRemedies(t *testing.T, cases []remedyCase) {
	for _, c := range cases {
		t.Run(c.remedy, func(t *testing.T) {
			search := func(a attempt) string {
				return newSQLiteService(t, a.steps).search(a.code, a.flags+pythonService)
			}
			assert.Contains(t, search(c.before), c.remedy)
			if after := search(c.after); c.after.code != 1 || c.before.code == 1 {
				assert.NotContains(t, after, c.remedy)
			}
		})
	}
}

func TestRacesNamesFlagsThatHelp(t *testing.T) {
	const oneWorker = "--env=ONE_WORKER=1"
	followRemedies(t, []remedyCase{
		{attempt{"add", "--for=1ns", 3}, "use a longer --for", attempt{"add", "", 0}},
		{attempt{"add", "--orders=0", 0}, "only with 20 or more", attempt{"add", "--orders=0 --seeds=20", 0}},
		{attempt{"tell", "--orders=1", 0}, "more than --orders", attempt{"tell", "--orders=50", 0}},
		{attempt{"tell", "", 0}, "fails with --responses", attempt{"tell", "--responses", 1}},
		{attempt{"charge", "", 0}, "add a stand-in with --node", attempt{"charge", "--node=pay.test", 0}},
		{attempt{"tick", "", 3}, "logins; leave that out with --ignore", attempt{"tick", "--ignore=logins", 0}},
		{attempt{"add GET", "", 0}, "in (later reads).response", attempt{"add GET", "--ignore=step:GET", 0}},
		{attempt{"add", "--orders=0 " + oneWorker, 3}, "allow orders with --orders", attempt{"add", oneWorker, 3}},
		{attempt{"deposit", oneWorker, 3}, "start it with them", attempt{"deposit", "", 1}},
	})
}

func TestRacesNamesEditsThatHelp(t *testing.T) {
	need.Full(t)
	followRemedies(t, []remedyCase{
		{attempt{"scatter", "", 0}, "make them deterministic", attempt{"scatter", "--env=ROW=1", 0}},
		{attempt{"ticket", "", 0}, "store it in a column of its own", attempt{"ticket?n=1", "--run=^[^:]*$", 1}},
		{attempt{"borrow", "", 0}, "leave room for only one more", attempt{"crowd borrow", "--run=^borrow", 1}},
		{attempt{"bid?n=500", "", 0}, "add a step that sends one", attempt{"bid?n=500 bid?n=7301", "", 1}},
		{
			attempt{"create_index index", "--run=^index", 0}, "store it in one",
			attempt{"create_index index?n=1", "--run=^index1,index1$", 1},
		},
	})
}

func TestRacesNamesRemediesForRedisThatHelp(t *testing.T) {
	need.Nightly(t)
	need.Redis(t)
	const redis = "--with=redis"
	followRemedies(t, []remedyCase{
		{attempt{"cache", "", 3}, "add --with redis", attempt{"cache", redis, 0}},
		{attempt{"cache", redis, 0}, "--ignore redis:KEY", attempt{"cache", redis + " --ignore=redis:cached", 0}},
		{attempt{"announce", redis, 0}, "add them to a list", attempt{"enqueue", redis, 0}},
		{
			attempt{"cache", redis + " --env=REDIS_TIMEOUT=0.5 --seeds=20", 3}, "raise the timeouts",
			attempt{"cache", redis + " --seeds=20", 0},
		},
	})
}

func TestRacesNamesRemediesForPostgreSQLThatHelp(t *testing.T) {
	need.Full(t)
	need.Postgres(t)
	need.Program(t, "/usr/lib/python3/dist-packages/psycopg2")
	const service = " -- /usr/bin/python3 app.py app.db wal 5"
	s := newSQLiteService(t, "ask")
	printed := s.search(3, pythonService)
	assert.Contains(t, printed, "as the only SQL database")
	printed = s.search(3, advisedFlag(t, printed, "use")+service)
	assert.Contains(t, printed, `writes to the database app in "ask" (search again with it as the only SQL database`)
	assert.NotContains(t, s.search(0, "--with=postgres://postgres@localhost/app"+service), "writes to the database")
}

func TestRacesPrintsCommandsThatWork(t *testing.T) {
	const words = "--skip=other" + pythonService
	s := newSQLiteService(t, "deposit")
	printed := s.search(1, words)
	command := func(begins string) []string {
		match := regexp.MustCompile("windtunnel (" + begins + ".*)").FindStringSubmatch(printed)
		require.NotNil(t, match, printed)
		return strings.Fields(match[1])
	}
	assert.Contains(t, s.run(1, command("test --replay")...), "identical")
	s.run(0, command("accept")...)
	assert.Contains(t, s.search(0, words), "1 accepted")
}

func TestTheReportOfRacesHasTheFlagsThatVerifyNeeds(t *testing.T) {
	need.Program(t, "sqlite3")
	s := newSQLiteService(t, "deposit")
	s.search(1, "--out=out "+withSQLite, strings.Split("--setup=sqlite3 app.db 'CREATE TABLE t (n)'|--|"+
		"/usr/bin/python3|app.py|app.db|wal|5", "|")...)
	page, err := os.ReadFile(filepath.Join(s.folder, "out", "report.html"))
	require.NoError(t, err)
	command := func(name string) string {
		match := regexp.MustCompile(">windtunnel (" + name + " [^<]*)").FindSubmatch(page)
		require.NotNil(t, match, name)
		return html.UnescapeString(string(match[1]))
	}
	assert.Contains(t, command("bisect"), " --setup")
	verify := exec.Command("sh", "-c", s.windtunnel+" "+command("verify"))
	verify.Dir = s.folder
	printed, _ := verify.CombinedOutput() // The output has the verdict.
	assert.Contains(t, string(printed), "still fails")
}
