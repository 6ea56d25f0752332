package repolint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"testing"

	"github.com/stretchr/testify/require"
)

// A side effect must be a statement of its own. Readers miss it in the header of an if, a switch or a loop.
func TestEffectsAreNotHiddenInHeaders(t *testing.T) {
	for _, s := range moduleSources(t) { // all Go files of the module
		if s.generated {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			if problem := hiddenEffect(n); problem != "" {
				t.Errorf("%s:%d: %s", s.name, s.line(n.Pos()), problem)
			}
			return true
		})
	}
}

// hiddenEffect describes the effect that a statement hides in its header; it is empty if there is none.
func hiddenEffect(n ast.Node) string {
	const ownLine = "the initializer declares nothing: put it on a line of its own"
	switch n := n.(type) {
	case *ast.IfStmt:
		if n.Init != nil && !declares(n.Init) && !checksResult(n.Init, n.Cond) {
			return ownLine
		}
	case *ast.SwitchStmt:
		if n.Init != nil && !declares(n.Init) {
			return ownLine
		}
	case *ast.ForStmt:
		if len(n.Body.List) == 0 && (n.Cond != nil || n.Post != nil) {
			return "the loop has an empty body: move the work from its header into the body"
		}
	}
	return ""
}

func declares(init ast.Stmt) bool {
	assignment, ok := init.(*ast.AssignStmt)
	return ok && assignment.Tok == token.DEFINE
}

// checksResult recognizes Go's idiom `if x, err = f(); err != nil`: the last value assigned is an error or the ok of a
// lookup, and the condition tests it.
func checksResult(init ast.Stmt, condition ast.Expr) bool {
	assignment, ok := init.(*ast.AssignStmt)
	if !ok || assignment.Tok != token.ASSIGN || len(assignment.Rhs) != 1 {
		return false
	}
	result, ok := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident)
	if !ok || len(assignment.Lhs) == 1 && result.Name != "err" {
		return false
	}
	for n := range ast.Preorder(condition) {
		if name, ok := n.(*ast.Ident); ok && name.Name == result.Name {
			return true
		}
	}
	return false
}

func TestHiddenEffectsAreRecognized(t *testing.T) {
	for statement, hidden := range map[string]bool{
		"if x := f(); x > 0 {}":               false,
		"if err = f(); err != nil {}":         false,
		"if c.x, err = f(); err != nil {}":    false,
		"if x, ok = m[k]; !ok {}":             false,
		"for range c {}":                      false,
		"for more() { step() }":               false,
		"if d.checkpoint(); waits {}":         true,
		"if n++; n > 3 {}":                    true,
		"if n += 2; n > 3 {}":                 true,
		"if j.state = next; j.state == 1 {}":  true,
		"if x = f(); x > 0 {}":                true,
		"if x, err = f(); stopped {}":         true,
		"switch d.checkpoint(); {}":           true,
		"for j.start() || j.finish() {}":      true,
		"for i = 0; i < n && step(i); i++ {}": true,
	} {
		function, err := parser.ParseExpr("func() {" + statement + "}")
		require.NoError(t, err)
		require.Equal(t, hidden, hiddenEffect(function.(*ast.FuncLit).Body.List[0]) != "", statement)
	}
}
