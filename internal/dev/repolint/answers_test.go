package repolint

import (
	"go/ast"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestEachRequestIsInTheTableOfAnswers compares the requests that gates and managers handle with the tables in their
// answers_test.go, which send each request in every state.
func TestEachRequestIsInTheTableOfAnswers(t *testing.T) {
	handled, tested := map[string][]string{}, map[string]map[string]bool{}
	for _, s := range moduleSources(t) {
		folder, file := path.Split(s.name)
		if folder != "core/gate/" && folder != "core/manager/" || s.test && file != "answers_test.go" {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			call, isCall := n.(*ast.CallExpr)
			// "andle" matches both Handle and handle in the name of a function that registers a handler.
			if isCall && !s.test && strings.Contains(nameOfFunction(call), "andle") {
				for _, argument := range call.Args {
					if method := methodOfProtocol(argument); method != "" {
						handled[folder] = append(handled[folder], method)
					}
				}
			}
			if expression, is := n.(ast.Expr); is && s.test {
				if tested[folder] == nil {
					tested[folder] = map[string]bool{}
				}
				tested[folder][methodOfProtocol(expression)] = true
			}
			return true
		})
	}
	for _, folder := range []string{"core/gate/", "core/manager/"} {
		assert.Greater(t, len(handled[folder]), 8, folder)
		for _, method := range handled[folder] {
			assert.True(t, tested[folder][method], "%sanswers_test.go: add protocol.%s to the requests", folder, method)
		}
	}
}

// nameOfFunction returns the last part of the name of the function that is called.
func nameOfFunction(call *ast.CallExpr) string {
	switch f := call.Fun.(type) {
	case *ast.Ident:
		return f.Name
	case *ast.SelectorExpr:
		return f.Sel.Name
	}
	return ""
}

// methodOfProtocol returns "MethodX" for protocol.MethodX, and "" for anything else.
func methodOfProtocol(e ast.Expr) string {
	selector, is := e.(*ast.SelectorExpr)
	if !is || !strings.HasPrefix(selector.Sel.Name, "Method") {
		return ""
	}
	if in, is := selector.X.(*ast.Ident); !is || in.Name != "protocol" {
		return ""
	}
	return selector.Sel.Name
}
