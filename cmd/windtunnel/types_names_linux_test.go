package main

import (
	"fmt"
	"go/ast"
	"go/format"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// plantedTypes are the types in testdata/ops/planted.go that have a deliberate bug.
var plantedTypes = strings.Fields(`LostWakeUp DoubleClose OffByOne SendInGoroutine LeakOnTimeout LockOrder
	SendAfterClose StopDuringStart CheckThenAct StaleAfterReset LostUpdate CloseDuringSleep RestartBesideWait`)

// words are names and comments from which a heuristic of --types might guess how a type is used.
type words struct{ methods, fields, comments []string }

var (
	// suggestive has names and comments that hint at a way of using the type, but forbid no call.
	suggestive = words{
		methods: strings.Fields(`Len Lend Count Size Stats Rate Snapshot Empty String Error Format Init Setup Configure
			SetLimit With New Start Open Run Serve Close Stop Shutdown Wait Done Release Commit Fatal Panic Exit Halt
			PutLocked GetUnsafe Lock Unlock TryLock`),
		fields: strings.Fields(`Events Errors C Done Count Stats Size config closed busy limit`),
		comments: []string{
			"is safe for concurrent use: its lock admits many readers or a single writer.",
			"is thread-safe, but its iterators are not thread-safe.", "returns a statistic, which may be inexact.",
			"returns the underlying slice.", "may block.",
		},
	}
	// prohibitive has comments that forbid the generated test's calls. The code contradicts the comments, so the
	// verdict is "cannot tell".
	prohibitive = words{
		methods: suggestive.methods, fields: suggestive.fields,
		comments: []string{
			"is not thread-safe.", "has a single consumer.", "must be called before Start.", "Do not call it twice.",
			"The caller must hold the lock.", "must not be called concurrently.",
		},
	}
)

// disguised returns a file whose methods and fields have other names, and whose types and methods have other comments.
func disguised(t *testing.T, source []byte, w words, random *rand.Rand) []byte {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", source, 0)
	require.NoError(t, err)
	info := &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	pkg, err := (&types.Config{Importer: importer.Default()}).Check("planted", positions, []*ast.File{file}, info)
	require.NoError(t, err)
	draw := func(list []string) (drawn []string) {
		for _, i := range random.Perm(len(list)) {
			drawn = append(drawn, list[i])
		}
		return drawn
	}
	names := map[types.Object]string{}
	for _, name := range plantedTypes {
		named := pkg.Scope().Lookup(name).Type().(*types.Named)
		methods := draw(w.methods)[:named.NumMethods()]
		for i, m := range slices.Collect(named.Methods()) {
			if m.Exported() {
				names[m] = methods[i]
			}
		}
		fields := slices.DeleteFunc(draw(w.fields), func(field string) bool { return slices.Contains(methods, field) })
		for i, field := range slices.Collect(named.Underlying().(*types.Struct).Fields()) {
			names[field] = fields[i]
			if _, isChannel := field.Type().(*types.Chan); isChannel && !field.Exported() {
				// Keep it unexported: callers may have to receive from an exported channel.
				names[field] = strings.ToLower(fields[i])
			}
		}
	}
	for n := range ast.Preorder(file) {
		if name, ok := n.(*ast.Ident); ok && names[info.ObjectOf(name)] != "" {
			name.Name = names[info.ObjectOf(name)]
		}
	}
	var text strings.Builder
	require.NoError(t, format.Node(&text, positions, file))
	return regexp.MustCompile(`(?m)^(type |func \()`).ReplaceAllFunc([]byte(text.String()), func(begins []byte) []byte {
		return fmt.Appendf(nil, "// It %s\n%s", draw(w.comments)[0], begins)
	})
}

func TestNoNameOrCommentMakesAPlantedBugPass(t *testing.T) {
	need.Nightly(t)
	need.CC(t)
	planted, err := os.ReadFile("testdata/ops/planted.go")
	require.NoError(t, err)
	need.Landlock(t)
	for seed := range uint64(need.AtFull(1, 8)) { // 8 seeds in the full test suite, and otherwise 1
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w, want := suggestive, "FAIL"
			if seed%2 == 1 {
				w, want = prohibitive, "(FAIL|NOTE)"
			}
			source := disguised(t, planted, w, rand.New(rand.NewPCG(seed, 0)))
			t.Chdir(t.TempDir())
			require.NoError(t, os.WriteFile("planted.go", source, 0o600))
			require.NoError(t, os.WriteFile("go.mod", []byte("module planted\n\ngo 1.26\n"), 0o600))
			code, out := testCommandLine(t, "test", "--types", "--seed", "1", "--for", "20m", "--seeds", "20",
				"--shrink", "0", "--skip", "Correct")
			require.Contains(t, []int{exitcode.Failed, exitcode.NotStarted}, code, out)
			lost := slices.DeleteFunc(slices.Clone(plantedTypes), func(name string) bool {
				return regexp.MustCompile(`--- ` + want + `: planted.TestTypes_` + name + `(_\d)?:`).MatchString(out)
			})
			assert.Empty(t, lost, "%s\n%s", source, out)
		})
	}
}
