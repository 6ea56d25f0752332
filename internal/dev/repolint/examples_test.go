package repolint

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// An Example runs, and so checks something, only if it has an Output comment. Packages whose functions need the
// *testing.T of a test cannot have such an Example, so any Example counts for them.
func TestFrameworkPackagesHaveAnExample(t *testing.T) {
	framework := regexp.MustCompile(`^(core|core/rpc|core/stats|transport|sim(/.*)?)$`)
	needT := []string{"sim/simtest", "sim/ops", "sim/cluster"}
	hasExample := map[string]bool{}
	for _, s := range moduleSources(t) {
		if !framework.MatchString(s.folder()) || strings.Contains(s.folder(), "/internal/") || s.isStdOverlay() {
			continue
		}
		counts := func(e *doc.Example) bool { return e.Output != "" || slices.Contains(needT, s.folder()) }
		hasExample[s.folder()] = hasExample[s.folder()] || s.syntax.Name.Name == "main" ||
			s.test && slices.ContainsFunc(doc.Examples(s.syntax), counts)
	}
	for folder, has := range hasExample {
		if !has {
			t.Errorf("%s: no Example with an Output comment: newcomers learn a framework from one", folder)
		}
	}
}

func TestExamplesCallWhatTheyShow(t *testing.T) {
	for _, s := range moduleSources(t) {
		if !s.test {
			continue
		}
		for _, e := range doc.Examples(s.syntax) {
			if !callsSomething(e.Code) {
				t.Errorf("%s: Example%s only defines and prints: call the code, and omit Output if it cannot run",
					s.name, e.Name)
			}
		}
	}
}

// callsSomething reports whether an Example calls anything but package fmt outside of function literals, which may
// never run.
func callsSomething(code ast.Node) (calls bool) {
	if file, isWholeFile := code.(*ast.File); isWholeFile {
		return slices.ContainsFunc(file.Decls, func(decl ast.Decl) bool {
			f, ok := decl.(*ast.FuncDecl)
			return ok && strings.HasPrefix(f.Name.Name, "Example") && callsSomething(f.Body)
		})
	}
	ast.Inspect(code, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && !callsFmt(call) {
			calls = true
		}
		_, isLiteral := n.(*ast.FuncLit)
		return !isLiteral
	})
	return calls
}

func callsFmt(call *ast.CallExpr) bool {
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	name, ok := selector.X.(*ast.Ident)
	return ok && name.Name == "fmt"
}

func TestAFakeExampleIsRecognized(t *testing.T) {
	for source, calls := range map[string]bool{
		`func Example() { test := func(t *testing.T) { ops.Check(t) }; fmt.Printf("%T", test) }`: false,
		`func Example() { _ = func() { ops.Check(t) } }; func other() { ops.Check(t) }`:          false,
		`func Example() { fmt.Println("ok") }`:                                                   false,
		`func Example() { fmt.Println(sim.New()) }`:                                              true,
		`var t *testing.T; func Example() { ops.Check(t) }`:                                      true,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; "+source, 0)
		require.NoError(t, err)
		require.Equal(t, calls, callsSomething(doc.Examples(file)[0].Code), source)
	}
}
