package repolint

import (
	"go/ast"
	"go/types"
	"regexp"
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
				t.Errorf("%s:%d: %s is the address of a closed server: use need.RefusingAddress or need.FreeAddress",
					s.name, s.line(use.Pos()), types.ExprString(use))
			}
		}
	}
}

// addressText matches an expression for the address of a server, and captures the server.
var addressText = regexp.MustCompile(`^(?:"[^"]*" \+ )?([\w.]+)\.(?:URL|Addr\(\)\.String\(\))`)

// addressesAfterClose returns the uses of a server's address that follow a statement of the block that closes it. An
// address is x.Addr, x.URL, or a variable that the block has set to one of them.
func addressesAfterClose(block *ast.BlockStmt) (uses []ast.Expr) {
	closed := map[string]bool{}
	servers := map[string]string{} // for each variable with an address, the name of its server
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
			case *ast.Ident:
				if closed[servers[node.Name]] {
					uses = append(uses, node)
				}
			}
			return true
		})
		if declared, ok := statement.(*ast.AssignStmt); ok && len(declared.Lhs) == len(declared.Rhs) {
			for i, value := range declared.Rhs {
				if parts := addressText.FindStringSubmatch(types.ExprString(value)); parts != nil {
					servers[types.ExprString(declared.Lhs[i])] = parts[1]
				}
			}
		}
	}
	return uses
}
