package repolint

import (
	"go/ast"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/windtunnel/windtunnel/scenarios"
)

// TestRareBranchesAreListedAndHaveOnePlaceEach compares the rare branches in core (core.Env.Rare) with
// scenarios.RareBranches, the list that the suite must cover. Each name must be a literal and occur once, so that
// it identifies one place in the code.
func TestRareBranchesAreListedAndHaveOnePlaceEach(t *testing.T) {
	var points []string
	for _, s := range moduleSources(t) { // the Go files of this module
		if s.test || !strings.HasPrefix(s.name, "core/") || strings.HasPrefix(s.name, "core/envtest/") {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			if sel, ok := call.Fun.(*ast.SelectorExpr); !ok || sel.Sel.Name != "Rare" {
				return true
			}
			literal, ok := call.Args[0].(*ast.BasicLit)
			if !ok {
				t.Errorf("%s:%d: name the rare branch in a literal", s.name, s.line(call.Pos()))
				return true
			}
			point, _ := strconv.Unquote(literal.Value) // a literal that compiles can be unquoted
			folder, _, _ := strings.Cut(point, "/")
			if folder == "retry" {
				// The code of these branches is in package rpc, but their names begin with "retry" in stored runs.
				folder = "rpc"
			}
			assert.True(t, strings.HasPrefix(s.name, "core/"+folder+"/"),
				"%s:%d: %q: begin a rare branch's name with its package's", s.name, s.line(call.Pos()), point)
			points = append(points, point)
			return true
		})
	}
	assert.ElementsMatch(t, scenarios.RareBranches(), points, "scenarios.RareBranches lists each place once")
}
