package repolint

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// An importRule restricts what packages may import. Paths are relative to the module; "x/..." is x and all packages
// below it.
type importRule struct {
	of     []string // the packages that it applies to
	except []string // exceptions from of
	tests  []string // what their tests may import in addition

	only  []string // the only packages of this module that they may import; nil means no restriction
	never []string // packages of this module or others that they must not import
	why   string
}

func importRules() []importRule {
	// A test may run its node in the simulator, on the real transport, or both.
	worlds := []string{"core/envtest", "core/wire", "sim/...", "transport/..."}
	testsOnly := []string{"github.com/stretchr/testify/...", "go.uber.org/goleak", "github.com/cockroachdb/datadriven"}
	roles := []string{"core/worker/...", "core/manager/...", "core/gate/...", "core/client/..."}
	return append(toolRules(), []importRule{
		{
			of: []string{"core"}, only: []string{"core/internal/leaf"}, tests: worlds,
			why: "core's root is what any node may ask of the world; it knows nothing that is built on it",
		}, {
			of: []string{"core/blocking"}, only: []string{"core", "core/internal/leaf"}, tests: worlds,
			why: "what ported code waits with is for any node, of any system, in both worlds",
		}, {
			of: []string{"core/..."}, never: []string{"transport/...", "sim/...", "scenarios/...", "cmd/..."},
			tests: worlds,
			why:   "a node cannot tell which world it runs in",
		}, {
			of: []string{"core/rpc"}, only: []string{"core", "core/internal/leaf", "core/wire"}, tests: worlds,
			why: "calls are part of the framework and know no role",
		}, {
			of: []string{"core/wire"}, only: []string{}, why: "the codec knows no message",
		}, {
			of: []string{"transport/transporttest"}, only: []string{"core", "transport"},
			why: "it only starts real nodes for tests",
		}, {
			of: []string{"transport/...", "sim/..."}, except: []string{"transport/transporttest"},
			only: []string{
				"core", "core/rpc", "core/wire", "internal/abi/control",
				"internal/process/group", "internal/base/peers", "internal/base/netdial", "internal/base/errno",
				"internal/abi/handshake", "internal/base/tcptime", "internal/base/strictmath",
				"internal/db/...", "internal/base/eventtext", "internal/findings", "internal/findings/account",
				"internal/abi/program", "internal/abi/shm",
				"internal/findings/settings", "internal/process/firewall", "internal/process/portable",
				"internal/process/memfile", "internal/process/runserver", "internal/process/writes",
				"internal/abi/records", "internal/base/scratch", "sim/...",
				"internal/base/textfmt", "internal/base/gotool", "internal/base/outfile", "internal/base/detector",
			},
			tests: []string{"core/envtest"},
			why:   "the framework serves every distributed system and knows no role of ours",
		}, {
			of: []string{"transport/..."}, never: []string{"sim/..."},
			why: "the two worlds never meet; they pass one contract",
		}, {
			of: []string{"internal/abi/control", "internal/process/group",
				"internal/process/memfile", "internal/abi/program"},
			only: []string{"internal/abi/shm", "internal/base/scratch"},
			why:  "the command talks with tests by sim/ops and sim/cluster, and must not depend on package testing",
		}, {
			of: []string{"internal/base/peers"}, only: []string{"core"},
			why: "transport and sim decide alike which connection counts, by the same pure code",
		}, {
			of: worldless, only: worldless,
			tests: []string{"sim", "core", "core/rpc", "sim/check", "sim/check/model"},
			why:   "they serve other worlds too: they know choices, traces and causes, not nodes",
		}, {
			of: roles[:1], never: slices.Concat(roles[1:]), why: talkOverTheWire,
		}, {
			of: roles[1:2], never: slices.Concat(roles[:1], roles[2:]), why: talkOverTheWire,
		}, {
			of: roles[2:3], never: slices.Concat(roles[:2], roles[3:]), why: talkOverTheWire,
		}, {
			of: roles[3:], never: roles[:3], why: talkOverTheWire,
		}, {
			of: []string{"..."}, never: testsOnly, tests: testsOnly,
			why: "it belongs to tests; check.Run takes its place elsewhere",
		},
	}...)
}

func toolRules() []importRule {
	return []importRule{
		{
			of: []string{"scenarios/internal/model", "scenarios/internal/invariant"}, never: []string{"core/jobspec"},
			why: "a check that asks the product for the right answer shares its mistakes",
		},
		{
			of:   []string{"internal/dev/e2e/deployed/oracle", "internal/dev/e2e/deployed/plan"},
			only: []string{"internal/dev/e2e/deployed/plan"}, tests: []string{"internal/loadtest/jobfile"},
			why: "the oracle knows only the manual",
		},
		{
			of: []string{"core/..."}, never: []string{"github.com/anishathalye/porcupine"},
			tests: []string{"github.com/anishathalye/porcupine"},
			why:   "a checker judges a World from outside it",
		}, {
			of: []string{"..."}, except: []string{"storage"}, never: []string{"go.etcd.io/bbolt"},
			why: "a gate knows the interface of core/ledger; one package puts a real file behind it",
		}, {
			of:     []string{"examples/..."},
			except: []string{"examples/checkout", "examples/logstore/cmd/...", "examples/protocols/..."},
			only:   []string{"core", "core/blocking", "core/rpc", "core/wire", "sim/assert"},
			tests:  []string{"examples/...", "sim/...", "transport/..."},
			why:    "an example uses what a stranger's system can: the framework, and no role of ours",
		}, {
			of: []string{"..."},
			except: []string{
				"cmd/...", "internal/loadtest/...", "core/load/http", "core/load/steps", "load",
				"internal/races/driver",
			},
			never: []string{"core/load/http"},
			why:   "only programs put a real library behind a seam: the command, and workers of users",
		}, {
			of: []string{"..."},
			except: []string{
				"sim/simtest", "sim/ops", "sim/cluster", "core/envtest", "internal/dev/need", "internal/races/driver",
				"internal/db/dbstate", "internal/dev/rapidseed",
			},
			never: []string{"testing", "pgregory.net/rapid", "internal/dev/need", "internal/dev/rapidseed"},
			tests: []string{"testing", "pgregory.net/rapid"},
			why:   "a scenario's body also runs in the command, where there is no test",
		}, {
			of: []string{"internal/clusterhost/network", "internal/clusterhost/eventqueue"},
			only: []string{
				"internal/clusterhost/eventqueue", "internal/abi/shm", "internal/base/tcptime", "sim/choice",
			},
			why: "the network of a cluster knows no processes, disks or databases",
		}, {
			of: []string{"internal/clusterhost/guest"}, never: []string{"internal/db/..."},
			tests: []string{"internal/db/..."}, why: "it only runs a process; package servers knows the databases",
		}, {
			of: []string{"internal/base/scratch"}, only: []string{}, why: "every part deletes with it",
		}, {
			of: []string{"sim/assert"}, only: []string{}, why: "programs that are deployed import it",
		}, {
			of: []string{"sim/simvet", "sim/internal/vet", "sim/mutate/..."}, except: []string{"sim/mutate/mutants"},
			only: []string{"sim/simvet", "sim/internal/vet", "sim/mutate/...", "internal/base/gotool",
				"internal/process/group", "internal/base/scratch"},
			why: "tools read source and need no world",
		}, {
			of: []string{"sim/mutate/mutants"}, only: []string{"sim/mutate", "sim/explore"},
			why: "the command of a tool knows which strategies there are, and no world either",
		},
	}
}

// worldless are the packages of the simulator that know no World.
var worldless = []string{
	"sim/choice", "sim/trace", "sim/explore/...", "sim/linear", "sim/story", "sim/story/internal/...",
	"sim/internal/frames", "sim/internal/excerpt", "internal/base/strictmath",
	"internal/base/eventtext", "internal/base/outfile", "internal/base/scratch", "internal/findings/settings",
}

const talkOverTheWire = "roles communicate over the wire only, by the messages of core/protocol"

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		root, below := strings.CutSuffix(pattern, "...")
		return name == strings.TrimSuffix(root, "/") || below && strings.HasPrefix(name, root)
	})
}

func (l importRule) appliesTo(s source) bool {
	return matchesAny(l.of, s.folder()) && !matchesAny(l.except, s.folder())
}

func (l importRule) forbids(imported string, test bool) bool {
	if test && matchesAny(l.tests, imported) {
		return false
	}
	return matchesAny(l.never, imported)
}

func (l importRule) omits(imported string, test bool) bool {
	if l.only == nil || test && matchesAny(l.tests, imported) {
		return false
	}
	return !matchesAny(l.only, imported)
}

func TestTheImportLaw(t *testing.T) {
	for _, s := range ours(t) {
		for _, spec := range s.syntax.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			require.NoError(t, err)
			relative, inside := strings.CutPrefix(imported, module+"/")
			if s.test && (relative == "internal/dev/need" || relative == "internal/dev/rapidseed") {
				continue // Any test may say what it needs, and fix its seed.
			}
			for _, l := range importRules() {
				if !l.appliesTo(s) || relative == s.folder() {
					continue
				}
				if l.forbids(relative, s.test) || inside && l.omits(relative, s.test) {
					t.Errorf("%s:%d: must not import %s: %s", s.name, s.line(spec.Pos()), relative, l.why)
				}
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
		if !strings.Contains(line, "// indirect") { // those are the choice of our dependencies
			require.NotRegexp(t, `-\d{14}-[0-9a-f]{12}`, line, "require a tagged release")
		}
	}
}
