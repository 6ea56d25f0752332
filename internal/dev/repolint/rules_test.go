package repolint

import (
	"go/ast"
	"strings"
	"testing"
)

// core.Rules.Assert reports only the name of a broken rule. So the roles in core/ (gate, manager, worker and client)
// must use checks that also report what was expected and found.
func TestCoreDoesNotCallRulesAssert(t *testing.T) {
	for _, s := range moduleSources(t) {
		if s.test || !strings.HasPrefix(s.name, "core/") {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok && sel.Sel.Name == "Assert" {
				t.Errorf("%s:%d: call duty.Rules.Fail with what was expected and found", s.name, s.line(sel.Pos()))
			}
			return true
		})
	}
}
