package repolint

import (
	"go/ast"
	"strings"
	"testing"
)

// A scenario or an invariant that is never called does not run, and no other test would notice.
func TestEveryScenarioAndInvariantIsRegistered(t *testing.T) {
	made, called := map[string]string{}, map[string]bool{}
	for _, s := range moduleSources(t) {
		if !strings.HasPrefix(s.name, "scenarios/") || s.test {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				invariant := s.folder() == "scenarios/internal/invariant" && strings.HasPrefix(n.Name.Name, "new")
				if n.Recv == nil && !n.Name.IsExported() && (invariant || makesScenarios(n)) {
					made[n.Name.Name] = s.name
				}
			case *ast.CallExpr:
				// Constructors take at most one argument. A call with more is a call of a variable that has the same
				// name.
				if f, ok := n.Fun.(*ast.Ident); ok && len(n.Args) < 2 {
					called[f.Name] = true
				}
			}
			return true
		})
	}
	if made["everything"] == "" || made["newLiveness"] == "" {
		t.Fatal("this test looks for scenarios in the wrong place")
	}
	for name, file := range made {
		if !called[name] {
			t.Errorf("%s: %s is never called: add it to its family, or to All (catalog.go) or Audit.All",
				file, name)
		}
	}
}

// makesScenarios reports whether a function returns a *Scenario or a slice of them.
func makesScenarios(f *ast.FuncDecl) bool {
	if f.Type.Results == nil || len(f.Type.Results.List) != 1 {
		return false
	}
	result := f.Type.Results.List[0].Type
	if list, ok := result.(*ast.ArrayType); ok {
		result = list.Elt
	}
	pointer, ok := result.(*ast.StarExpr)
	if !ok {
		return false
	}
	name, ok := pointer.X.(*ast.Ident)
	return ok && name.Name == "Scenario"
}
