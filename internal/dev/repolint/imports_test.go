package repolint

import (
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// layers are the folders of internal. Each may import only the layers before it.
var layers = []string{"base", "abi", "process", "corelib", "simlib", "loadtest", "search", "dev"}

// A ban forbids packages to import others, directly or through further packages of this module. It does not apply to
// tests. Its lists are separated by spaces, and "x/..." is x and all packages below it.
type ban struct{ from, to, why string }

func bans() []ban {
	const (
		framework = "core core/blocking core/wire core/rpc/... transport/... sim/..."
		roles     = "core/worker/... core/manager/... core/gate/... core/client/..."
		simulator = "sim/... internal/simlib/..."
	)
	all := []ban{
		{framework, "core/protocol core/load/... core/stats internal/corelib/... internal/loadtest/...",
			"the framework serves every distributed system, and knows nothing of load tests"},
		{"core/... transport/... sim/... load scenarios", "internal/search/... internal/dev/... cmd/...",
			"users' programs link these packages"},
		{"core/... transport/... load internal/loadtest/...", simulator, "what is deployed links no simulator"},
		{"sim/simtest", "html/template text/template golang.org/x/term", "a user's tests link no page of the command"},
		{"core/... " + simulator, "transport/...", "a node cannot tell which world it runs in"},
		{"sim/choice sim/trace sim/explore/... internal/simlib/linear internal/simlib/story", "sim core/...",
			"they also serve searches without a World"},
		{roles + " scenarios", "core/load/http go.etcd.io/...", "only programs put a real library behind a seam"},
		{"cmd/... scenarios load", "testing pgregory.net/rapid", "a scenario also runs in the command, without a test"},
		{"scenarios/internal/player", "net/http", "the demo compiles all that its player imports"},
		{"scenarios/internal/invariant scenarios/internal/model scenarios/internal/generate", "core/gate",
			"an edit of the gate must not recompile the checks"},
		{"sim/simtest", "github.com/gofrs/flock", "users' tests link it"},
		{"...", "github.com/stretchr/testify/... go.uber.org/goleak github.com/cockroachdb/datadriven",
			"these libraries are for tests"},
		{"sim/assert internal/base/scratch", "core/... sim/... internal/...", "every program may import them"},
		{"internal/dev/e2e/deployed/oracle", "core/... internal/loadtest/...", "the oracle knows only the manual"},
		{"internal/search/clusterhost/network internal/search/clusterhost/guest", "internal/simlib/db/...",
			"package servers knows the databases"},
	}
	for i, layer := range layers {
		for _, later := range layers[i+1:] {
			all = append(all, ban{"internal/" + layer + "/...", "internal/" + later + "/...", "it is a later layer"})
		}
	}
	for role := range strings.FieldsSeq(roles) {
		all = append(all, ban{role, strings.Replace(roles, role, "", 1), "roles communicate only over the wire"})
	}
	return all
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		root, below := strings.CutSuffix(pattern, "...")
		return name == strings.TrimSuffix(root, "/") || below && strings.HasPrefix(name, root)
	})
}

// importGraph maps each package of the module to its imports. Paths in the module are relative to it.
func importGraph(t *testing.T) map[string][]string {
	graph := map[string][]string{}
	for _, s := range moduleSources(t) {
		if s.test || s.isStdOverlay() {
			continue
		}
		for _, spec := range s.syntax.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			require.NoError(t, err)
			graph[s.folder()] = append(graph[s.folder()], strings.TrimPrefix(imported, module+"/"))
		}
	}
	return graph
}

// chainsFrom maps each package that start reaches to the shortest chain of imports that leads there.
func chainsFrom(graph map[string][]string, start string) map[string]string {
	chains := map[string]string{start: start}
	for queue := []string{start}; len(queue) > 0; queue = queue[1:] {
		for _, next := range graph[queue[0]] {
			if chains[next] == "" {
				chains[next], queue = chains[queue[0]]+" -> "+next, append(queue, next)
			}
		}
	}
	delete(chains, start)
	return chains
}

func TestNoPackageReachesABannedOne(t *testing.T) {
	graph := importGraph(t)
	for _, start := range slices.Sorted(maps.Keys(graph)) {
		chains := chainsFrom(graph, start)
		for _, b := range bans() {
			if !matchesAny(strings.Fields(b.from), start) {
				continue
			}
			for reached, chain := range chains {
				if matchesAny(strings.Fields(b.to), reached) {
					t.Errorf("%s: %s", chain, b.why)
				}
			}
		}
	}
}

// A check that asks the product for the right result shares its mistakes.
func TestChecksOfScenariosDoNotValidateJobsAsTheProductDoes(t *testing.T) {
	graph := importGraph(t)
	require.NotContains(t, slices.Concat(graph["scenarios/internal/model"], graph["scenarios/internal/invariant"]),
		"core/jobspec")
}

func TestEachFolderOfInternalIsALayer(t *testing.T) {
	entries, err := os.ReadDir("internal")
	require.NoError(t, err)
	for _, entry := range entries {
		require.Contains(t, layers, entry.Name())
	}
}

// An example must use only what a module outside this repository can use.
func TestExamplesImportOnlySupportedPackages(t *testing.T) {
	supported, _ := listedPackages(t)
	graph := importGraph(t)
	for folder, imports := range graph {
		for _, imported := range imports {
			isOurs := graph[imported] != nil && !strings.HasPrefix(imported, "examples/")
			if strings.HasPrefix(folder, "examples/") && isOurs && !slices.Contains(supported, imported) {
				t.Errorf("%s imports %s, which doc.go does not list as supported", folder, imported)
			}
		}
	}
}

// A user's build ignores replace directives, and should need tagged releases only.
func TestDependenciesArePinnedToReleases(t *testing.T) {
	text, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	require.NotRegexp(t, `(?m)^\s*replace\b`, string(text), "a user's build does not see a replace")
	for line := range strings.Lines(string(text)) {
		if !strings.Contains(line, "// indirect") { // our dependencies choose the indirect versions
			require.NotRegexp(t, `-\d{14}-[0-9a-f]{12}`, line, "require a tagged release")
		}
	}
}
