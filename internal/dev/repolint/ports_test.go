package repolint

import (
	"go/ast"
	"go/types"
	"strings"
	"testing"
)

// The tests of several packages run at once, and the system reuses the port of a closed server. A test that still uses
// the address would then reach a server of another test.
func TestTestsUseNoAddressOfAClosedServer(t *testing.T) {
	for _, s := range moduleSources(t) {
		simulated := strings.HasPrefix(s.name, "sim/") || s.folder() == "transport/transporttest"
		if !s.test || simulated {
			continue
		}
		for node := range ast.Preorder(s.syntax) {
			block, ok := node.(*ast.BlockStmt)
			if !ok {
				continue
			}
			for _, use := range addressesAfterClose(block) {
				t.Errorf("%s:%d: %s is closed: use need.RefusingAddress or need.FreeAddress",
					s.name, s.line(use.Pos()), types.ExprString(use.X))
			}
		}
	}
}

// addressesAfterClose returns each x.Addr and x.URL that follows a statement of the block that calls x.Close.
func addressesAfterClose(block *ast.BlockStmt) (uses []*ast.SelectorExpr) {
	closed := map[string]bool{}
	for _, statement := range block.List {
		_, isCall := statement.(*ast.ExprStmt)
		ast.Inspect(statement, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncLit:
				return !isCall // such as a cleanup, which closes the server later
			case *ast.CallExpr:
				if owner, closes := strings.CutSuffix(types.ExprString(node.Fun), ".Close"); closes && isCall {
					closed[owner] = true
				}
			case *ast.SelectorExpr:
				if closed[types.ExprString(node.X)] && (node.Sel.Name == "Addr" || node.Sel.Name == "URL") {
					uses = append(uses, node)
				}
			}
			return true
		})
	}
	return uses
}
