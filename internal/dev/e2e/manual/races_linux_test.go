package manual_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestTheWikiHasTheRaceOfTheGuide(t *testing.T) {
	need.Nightly(t)
	s := copyExample(t, "examples/wiki")
	path := "PATH=" + filepath.Dir(s.windtunnel) + string(filepath.ListSeparator) + os.Getenv("PATH")
	runGuide(t, "docs/testing/races.md", s.folder, append(os.Environ(), path))
	require.NoFileExists(t, filepath.Join(s.folder, "wiki.db"))
}

// The search runs in a copy of the shop whose module does not require windtunnel.
func TestTheShopHasTheRaceOfTheGuide(t *testing.T) {
	need.Nightly(t)
	need.Postgres(t)
	need.Redis(t)
	s := copyShop(t)
	requirements := filepath.Join(s.folder, "go.mod")
	printed, err := exec.Command("go", "mod", "edit", "-droprequire", module, "-dropreplace", module,
		requirements).CombinedOutput()
	require.NoError(t, err, "%s", printed)
	before, err := os.ReadFile(requirements)
	require.NoError(t, err)

	search := func() string {
		command := exec.Command(s.windtunnel, strings.Fields("races journey.yaml --run=deposit,deposit --seed=1 "+
			"--seeds=3 --for=1h --with=postgres://postgres@localhost/app --with=redis -v")...)
		command.Args = append(command.Args, "--setup=cat migrations/*.sql journey.sql | psql -q -v ON_ERROR_STOP=1",
			"--", ".", "-cache=localhost:6379", "-bug=lost-update")
		command.Dir = s.folder
		printed, _ := command.CombinedOutput() // The output says more than the exit code.
		return string(printed)
	}
	require.Regexp(t, `(?s)--- FAIL: "deposit" twice: wrong data \(lost update\).*accounts.go:\d+ +SELECT balance`,
		search())
	patch(t, filepath.Join(s.folder, "accounts.go"), `-	if s.bug == "lost-update" {
-		read = "SELECT balance FROM accounts WHERE name = $1"
-	}
`)
	require.Regexp(t, `(?s)replayed testdata/failures/.*all 6 distinct orders.*\nno failures`, search())

	after, err := os.ReadFile(requirements)
	require.NoError(t, err)
	require.Equal(t, string(before), string(after))
}

// The service uses a cookie, an ID from an earlier response, a file and a second program. Its findings go through the
// commands that CI uses: merge, replay and verify.
func TestRacesFindsTheRacesOfTheTicketService(t *testing.T) {
	need.Full(t)
	need.Postgres(t)
	s := copyShop(t)
	folder := filepath.Join(s.folder, "tickets")
	require.NoError(t, os.CopyFS(folder, os.DirFS("internal/dev/e2e/manual/testdata/tickets")))
	windtunnel := func(wantCode int, args ...string) string {
		command, messages := exec.Command(s.windtunnel, verbose(args)...), &strings.Builder{}
		command.Dir, command.Stderr = folder, messages
		printed, _ := command.Output() // The exit code is checked.
		require.Equal(t, wantCode, command.ProcessState.ExitCode(), "%s%s", printed, messages)
		return string(printed)
	}
	races := func(wantCode int, flags ...string) string {
		return windtunnel(wantCode, slices.Concat(strings.Fields("races journey.yaml --with postgres "+
			"--env DATABASE_URL=postgres://postgres@localhost/postgres --files testdata/schema.sql "+
			"--node mail.test=./mail --quiet-period 5s --responses --copies 3 --idempotent create "+
			"--seed 1 --seeds 8 --for 1h --shrink 0"), flags, []string{"--", "."})...)
	}

	var titles []string
	for _, shard := range []string{"1", "2"} {
		printed := races(1, "--run=retry|sell,sell$|close,close$", "--shard="+shard+"/2", "--out=out"+shard, "--json")
		for text := range strings.Lines(printed) {
			var line struct{ Title string }
			require.NoError(t, json.Unmarshal([]byte(text), &line))
			if title, _, _ := strings.Cut(line.Title, " ("); title != "" {
				titles = append(titles, title)
			}
		}
	}
	require.ElementsMatch(t, []string{
		`"create" retried: wrong data`, `"sell" 3 times: wrong data`, `"close" 3 times: only responses differ`,
	}, titles)
	windtunnel(1, "merge", "out1", "out2", "--out=merged", "--junit=merged.xml")
	junit, err := os.ReadFile(filepath.Join(folder, "merged.xml"))
	require.NoError(t, err)
	require.Equal(t, 3, strings.Count(string(junit), "<failure"), "%s", junit)

	files, err := filepath.Glob(filepath.Join(folder, "merged", "sell-*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.Contains(t, windtunnel(1, "replay", files[0]), "replayed: identical")
	require.Contains(t, windtunnel(1, "verify", files[0]), "still fails")

	kept, name := filepath.Join(folder, "testdata", "failures"), filepath.Base(files[0])
	require.NoError(t, os.MkdirAll(kept, 0o750))
	require.NoError(t, os.Rename(files[0], filepath.Join(kept, name)))
	accepted := "format: 1\naccepted:\n  " + name + ": overselling is our policy\n"
	require.NoError(t, os.WriteFile(filepath.Join(kept, "accepted.yaml"), []byte(accepted), 0o600))
	require.Contains(t, races(0, "--run=sell,sell"), "overselling is our policy")
}

// The service is in Python, and finds PostgreSQL on its localhost.
func TestRacesFindsTheRacesOfAFlaskService(t *testing.T) {
	need.Full(t)
	const python = "/usr/bin/python3"
	needFlask(t)
	windtunnel, folder := copyShop(t).windtunnel, t.TempDir()
	require.NoError(t, os.CopyFS(folder, os.DirFS("internal/dev/e2e/manual/testdata/vouchers")))
	races := func(wantCode int, flags ...string) string {
		command := exec.Command(windtunnel, slices.Concat(
			strings.Fields("races -v journey.yaml --with postgres --seed 1 --seeds 1 --for 1h --shrink 0"),
			[]string{"--setup=psql -q -f schema.sql"}, flags, []string{"--", python, "app.py"})...)
		command.Dir = folder
		printed, _ := command.CombinedOutput() // The exit code is checked.
		require.Equal(t, wantCode, command.ProcessState.ExitCode(), "%s", printed)
		return string(printed)
	}
	require.Contains(t, races(3, "--env=LOCK=", "--env=LIMIT=1"), "turn off the rate limiter")
	printed := races(4, "--env=LOCK=", "--env=ONE_WORKER=1", "--min-searched=100")
	require.Contains(t, printed, `"redeem" one at a time`)
	require.Contains(t, printed, "because only one request at a time reaches the databases")
	races(1, append(strings.Fields(advisedFlag(t, printed, "or use")), "--env=LOCK=", "--env=ONE_WORKER=1")...)
	require.NoError(t, os.RemoveAll(filepath.Join(folder, "testdata")))
	printed = races(1, "--env=LOCK=")
	require.NotContains(t, printed, "one at a time")
	require.Contains(t, printed, `"redeem" twice: wrong data`)
	require.Regexp(t, `service \(request 2\) → postgres .*SELECT used FROM vouchers`, printed)
	require.Regexp(t, `1 group: all \d+ distinct orders`, printed, "a finding does not end the search")
}

// copyLibrary copies the test service of a lending library. It returns its folder, and a function that runs a command
// of windtunnel there.
func copyLibrary(t *testing.T) (folder string, windtunnel func(wantCode int, name string, args ...string) string) {
	need.Postgres(t)
	s := copyShop(t)
	folder = filepath.Join(s.folder, "library")
	require.NoError(t, os.CopyFS(folder, os.DirFS("internal/dev/e2e/manual/testdata/library")))
	return folder, func(wantCode int, name string, args ...string) string {
		servers := []string{name, "--with=postgres", "--setup=psql -q -f schema.sql", "--seed=1", "--for=1h"}
		command := exec.Command(s.windtunnel, verbose(append(servers, args...))...)
		command.Dir = folder
		printed, _ := command.CombinedOutput() // The exit code is checked.
		require.Equal(t, wantCode, command.ProcessState.ExitCode(), "%s", printed)
		return string(printed)
	}
}

func TestRacesFindsTheRacesOfTheLibraryService(t *testing.T) {
	need.Nightly(t)
	folder, windtunnel := copyLibrary(t)
	printed := windtunnel(1, "races", "journey.yaml", "--node=post.test", "--seeds=1", "--shrink=0", "--", ".")
	require.Contains(t, printed, "remind,remind: wrong data in post.test (calls)")
	require.Equal(t, 2, strings.Count(printed, "--- FAIL"), printed)
	require.Regexp(t, `3 groups: all \d+ distinct orders`, printed)
	require.Contains(t, printed, "because the service keeps state outside its databases\n  join,join\n")
	require.Regexp(t, `service \(request 2\) → postgres .* SELECT FROM available`, printed)
	require.Regexp(t, `not checked: .*the values that differ between serial runs, in visits\.`, printed)

	printed = windtunnel(1, "races", "memory.yaml", "--run=buy,close|buy,double|print-1,print-2", "--seeds=1",
		"--shrink=0", "--", ".")
	require.Regexp(t, `3 groups: all \d+ distinct orders`, printed)
	require.Contains(t, printed, `"buy" with "double": wrong data`)
	require.Contains(t, printed, `"print-1" with "print-2": wrong data`)
	require.Regexp(t, `service \(request 2\) → postgres .* INSERT INTO cards`, printed, "a random run has found it")

	printed = windtunnel(1, "races", "single.yaml", "--run=reserve|queue|buy,.*triple", "--seeds=1", "--shrink=0",
		"--", ".")
	require.Regexp(t, `3 groups: all \d+ distinct orders`, printed)
	require.Contains(t, printed, `"reserve" twice: wrong data`)
	require.Contains(t, printed, `"stock-buy" with "stock-triple": wrong data`)
	require.Equal(t, 2, strings.Count(printed, "--- FAIL"), printed)
	require.NotContains(t, printed, "a random run in a reused cluster", "both are found without random runs")

	files, err := filepath.Glob(filepath.Join(folder, "testdata", "failures", "*lend*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1, printed)
	source, err := os.ReadFile(filepath.Join(folder, "main.go"))
	require.NoError(t, err)
	fixed := strings.Replace(string(source), "FROM available", "FROM available FOR UPDATE", 1)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "main.go"), []byte(fixed), 0o600))
	require.Contains(t, windtunnel(0, "verify", files[0]), "fixed\n  all 6 distinct orders")
}

// The control cases are the journeys in controls.yaml, for each of which the right verdict is known.
func TestRacesJudgesTheControlCasesOfTheLibraryService(t *testing.T) {
	need.Full(t)
	folder, windtunnel := copyLibrary(t)
	races := func(wantCode int, args ...string) string {
		return windtunnel(wantCode, "races", append([]string{"--seeds=1", "--shrink=0"}, args...)...)
	}
	printed := races(1, "controls.yaml", "--ignore=audit",
		"--run=guess|quota|fine|audited|left,.*right|label,.*dust|sweep,", "--", ".")
	require.Contains(t, printed, `"shelf-left" with "shelf-right": wrong data`)
	require.Contains(t, printed, `"fine" twice: wrong data`)
	require.Contains(t, printed, `"shelf-sweep" twice: wrong data`)
	require.Contains(t, printed, `"guess" twice: wrong data`)
	require.Equal(t, 4, strings.Count(printed, "--- FAIL"), printed)
	require.Regexp(t, `6 groups: all \d+ distinct orders`, printed)
	require.NotContains(t, printed, "a random run in a reused cluster", "all are found without random runs")
	require.Regexp(t, "shelf-label,shelf-dust does not count as searched: .* SKIP LOCKED", printed)
	require.Contains(t, printed, "searched 6 of 7 groups")
	require.Contains(t, printed, "add --with redis")

	printed = races(0, "controls.yaml", "--run=audited|idle", "--out=out", "--", ".")
	require.Regexp(t, `1 group: all \d+ distinct orders`, printed, "no request reads the log")
	report, err := os.ReadFile(filepath.Join(folder, "out", "report.html"))
	require.NoError(t, err)
	require.Contains(t, string(report), "its requests change no data")
	require.NotContains(t, string(report), `class="badge good">held`)

	printed = races(1, "letters.yaml", "--node=post.test", "--idempotent=invite,notify", "--run=retry", "--", ".")
	require.Contains(t, printed, "invite:retry: wrong data in post.test (calls)")
	require.Equal(t, 1, strings.Count(printed, "--- FAIL"), printed)

	worker := []string{"order.yaml", "--instances=2", "--orders=0", "--", "."}
	printed = races(1, append(worker, "SELECT FROM orders WHERE NOT delivered")...)
	require.Contains(t, printed, "copies is 5 with all instances (the serial runs have one), but 3")
	races(0, append(worker, "UPDATE orders SET delivered = true WHERE NOT delivered")...)

	require.Contains(t, races(2, "order.yaml", "--ignore=step:typo", "--", "."), `there is no step "typo"`)
	require.Contains(t, races(2, "order.yaml", "--ignore=audit,typo", "--", "."), "--ignore typo matches no table")
	require.Contains(t, races(3, "crash.yaml", "--", "."), "the shelf has collapsed")
}

// A derived group changes the requests of the journey: it sends a variant of a request, or repeats it first.
func TestRacesSearchesTheDerivedGroupsOfTheLibraryService(t *testing.T) {
	need.Full(t)
	folder, windtunnel := copyLibrary(t)
	printed := windtunnel(1, "races", "derived.yaml", "--node=post.test", "--seeds=1", "--shrink=0",
		"--run=:|,cache-stock", "--", ".")
	require.Contains(t, printed, `"reader-edit" with a variant of it: wrong data (lost update)`)
	require.Contains(t, printed, `"borrow" twice, after 3 repetitions: wrong data`)
	require.Contains(t, printed, "cache-restock,cache-stock: wrong data in (later reads)")
	require.Equal(t, 3, strings.Count(printed, "--- FAIL"), printed)
	require.Contains(t, printed, `"hoard" near a limit`)

	files, err := filepath.Glob(filepath.Join(folder, "testdata", "failures", "*edit*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.Contains(t, windtunnel(1, "verify", files[0]), "still fails")
	page, err := os.ReadFile(strings.TrimSuffix(files[0], ".json") + ".html")
	require.NoError(t, err)
	require.Regexp(t, `(?s)likely race</b><code>SELECT name, town.*likely race</b><code>UPDATE readers`, string(page))
}
