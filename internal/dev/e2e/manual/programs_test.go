package manual_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	withServers = flag.Bool("servers", false, "run examples/programs, which needs the packages that its doc.go lists")
	serversOnly = flag.String("servers.only", "",
		"names of recipes with commas between them, or all; by default, all but Rust and Java")
	serversBases   = flag.Int("servers.bases", 1, "from how many base seeds each bug must be found")
	serversSeeds   = flag.Int("servers.seeds", 2, "runs of each corrected form")
	serversShrink  = flag.Duration("servers.shrink", 0, "how long to shrink each failure, which is then replayed")
	serversRepeats = flag.Int("servers.repeats", 0, "runs of one seed of each corrected form that must give one hash")
	serversModules = flag.String("servers.modules", "", "a folder with pg for Node.js, if node-pg is not installed")
)

// recipe is what the report of a bug of examples/programs must have.
type recipe struct {
	message   string // message is a part of the failure's message.
	statement string // statement is the beginning of one that is shown, after its client.
}

// programRecipes has them by the name that follows TestBug and TestFixed.
var programRecipes = map[string]recipe{
	"StaleRead":        {"the standby does not have it", "test INSERT INTO notes"},
	"Promotion":        {"confirmed notes are lost", "test INSERT INTO notes"},
	"Sentinel":         {"confirmed notes are lost", "test SADD notes"},
	"PostgresPowerCut": {"confirmed notes are lost", "test INSERT INTO notes"},
	"RedisPowerCut":    {"confirmed notes are lost", "test SADD notes"},
	"SessionState":     {"notes", "pgbouncer SET search_path"},
	"RetriedPost":      {"charged twice", " INSERT INTO charges"},
	"Script":           {"190 of 200", "second UPDATE accounts SET balance = balance - 10"},
	"Python":           {"confirmed deposits", "bank UPDATE accounts SET balance"},
	"Node":             {"confirmed deposits", "bank UPDATE accounts SET balance"},
	"Rust":             {"confirmed deposits", "bank UPDATE accounts SET balance"},
	"Java":             {"confirmed deposits", "bank UPDATE accounts SET balance"},
}

// isCompiled reports whether go generate has to build the service of a recipe.
func isCompiled(name string) bool { return name == "Rust" || name == "Java" }

func chosenRecipes(t *testing.T) []string {
	all := slices.Sorted(maps.Keys(programRecipes))
	switch *serversOnly {
	case "":
		return slices.DeleteFunc(all, isCompiled)
	case "all":
		return all
	}
	chosen := strings.Split(*serversOnly, ",")
	require.Subset(t, all, chosen, "the names of recipes")
	return chosen
}

func runFlag(prefix string, names []string) string {
	return "--run=^" + prefix + "(" + strings.Join(names, "|") + ")$"
}

func TestProgramsHaveTheirBugsAndNoOthers(t *testing.T) {
	if !*withServers {
		t.Skip("needs PostgreSQL, Redis, PgBouncer, nginx, Python and Node.js; .ci/run servers runs it")
	}
	names, s := chosenRecipes(t), copyExample(t, "examples/programs")
	if *serversModules != "" {
		require.NoError(t, os.CopyFS(filepath.Join(s.folder, "node_modules"), os.DirFS(*serversModules)))
	}
	if slices.ContainsFunc(names, isCompiled) {
		printed, err := exec.Command("go", "-C", s.folder, "generate").CombinedOutput()
		require.NoError(t, err, "%s", printed)
		require.NoError(t, os.Chmod(filepath.Dir(s.folder), 0o755)) // Under root, another user runs what was built.
	}
	if *serversOnly == "" || *serversOnly == "all" {
		t.Run("replication", func(t *testing.T) {
			source := os.DirFS("internal/dev/e2e/manual/testdata/replication")
			require.NoError(t, os.CopyFS(filepath.Join(s.folder, "replication"), source))
			require.Empty(t, s.search(t, "./replication", "--seed=1", "--seeds=1"))
		})
	}
	t.Run("corrected", func(t *testing.T) {
		require.Empty(t, s.search(t, runFlag("TestFixed", names), "--seed=1", fmt.Sprint("--seeds=", *serversSeeds)))
	})
	for base := 1; base <= *serversBases; base++ {
		t.Run(fmt.Sprint("bugs from seed ", base), func(t *testing.T) { findRecipes(t, s, names, base) })
	}
	if *serversRepeats > 0 {
		t.Run("one hash", func(t *testing.T) {
			repeat := exec.Command("go", "test", "-count=1", "-timeout=0", "-v", "-run=^TestOneSeedRepeatsForAnyUser",
				"./internal/clusterhost/nodes", "-repeat.folder", s.folder,
				fmt.Sprint("-repeat.runs=", *serversRepeats),
				"-repeat.test", "TestFixed"+strings.Join(names, ",TestFixed"))
			repeat.Stdout, repeat.Stderr = t.Output(), t.Output()
			require.NoError(t, repeat.Run())
		})
	}
}

// findRecipes requires that a search of at most 100 runs finds and explains each bug. A search does not end at a
// failure, so shorter ones come first.
func findRecipes(t *testing.T, s exampleCopy, names []string, base int) {
	left := slices.Clone(names)
	for _, runs := range []int{4, 12, 36, 100} {
		require.NoError(t, os.RemoveAll(filepath.Join(s.folder, "testdata", "failures")))
		for _, f := range s.search(t, runFlag("TestBug", left), fmt.Sprint("--seed=", base),
			fmt.Sprint("--seeds=", runs), fmt.Sprint("--shrink=", *serversShrink)) {
			for _, test := range append(f.Also, f.Test) {
				name := strings.TrimPrefix(test, "TestBug")
				if strings.Contains(f.Message, programRecipes[name].message) {
					t.Logf("%s: found within %d runs", name, runs)
					left = slices.DeleteFunc(left, func(other string) bool { return other == name })
				}
			}
			checkReport(t, s, f)
		}
		if len(left) == 0 {
			return
		}
	}
	t.Errorf("not found within 100 runs: %v", left)
}

func checkReport(t *testing.T, s exampleCopy, f searchLine) {
	var shown []string
	for _, statement := range f.Statements.Shown {
		client, _, _ := strings.Cut(statement.Client, "#")
		shown = append(shown, client+" "+statement.Text)
		require.NotRegexp(t, `^(db|r|s)\d`, client, "%s shows what servers say to each other", f.Test)
	}
	if want := programRecipes[strings.TrimPrefix(f.Test, "TestBug")]; strings.Contains(f.Message, want.message) {
		require.Contains(t, strings.Join(shown, "\n"), want.statement, f.Test)
	}
	if *serversShrink > 0 {
		replay := exec.Command(s.windtunnel, "test", "--replay", f.File)
		replay.Dir = s.folder
		printed, _ := replay.CombinedOutput() // It fails as the test does.
		require.Contains(t, string(printed), "replayed: identical", f.Test)
		t.Logf("%s: shrunk to %d faults, and replayed", f.Test, len(f.Machines))
	}
}
