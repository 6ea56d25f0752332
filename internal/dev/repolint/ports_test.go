package repolint

import (
	"go/ast"
	"go/parser"
	"go/types"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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

func TestAnAddressIsFoundOnlyAfterItsServerIsClosed(t *testing.T) {
	for code, want := range map[string][]string{
		`s.Close(); get(s.URL)`:                                   {"s.URL"},
		`url := s.URL; s.Close(); get(url)`:                       {"url"},
		`url := "http://" + l.Addr().String(); l.Close(); f(url)`: {"url"},
		`url := s.URL; get(url); s.Close()`:                       nil,
		`url := s.URL; defer s.Close(); get(url)`:                 nil,
		`url := s.URL; other.Close(); get(url)`:                   nil,
	} {
		function, err := parser.ParseExpr("func() {" + code + "}")
		require.NoError(t, err)
		var found []string
		for _, use := range addressesAfterClose(function.(*ast.FuncLit).Body) {
			found = append(found, types.ExprString(use))
		}
		require.Equal(t, want, found, code)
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
