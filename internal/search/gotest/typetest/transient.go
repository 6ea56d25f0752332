package typetest

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"
)

// A method may change a field for as long as it runs: it sets a flag such as busy, or counts the calls in progress. No
// sequential order shows that value to another call, so a result that depends on it varies by design, as the result of
// TryLock does.

// change is a store of a constant in a field, an increment or decrement of a counter, or a send or receive on a
// channel.
type change struct {
	field  *types.Var
	isStep bool // value is added to the field, not stored; a send counts as 1, and a receive as -1
	value  string
}

// undoes reports whether c reverses an earlier change.
func (c change) undoes(earlier change) bool {
	if c.field != earlier.field || c.isStep != earlier.isStep {
		return false
	}
	return c.value == "-"+earlier.value || "-"+c.value == earlier.value || !c.isStep && c.value != earlier.value
}

// undoneIn returns the fields that a function changes, and changes back without a condition.
func (p *Package) undoneIn(f *ast.FuncDecl) fields {
	undone, earlier := fields{}, []change(nil)
	ast.PreorderStack(f.Body, nil, func(n ast.Node, stack []ast.Node) bool {
		if c := p.changeBy(n); c.field != nil {
			if slices.ContainsFunc(earlier, c.undoes) && !slices.ContainsFunc(stack, isConditional) {
				undone[c.field] = true
			}
			earlier = append(earlier, c)
		}
		return true
	})
	return undone
}

func isConditional(n ast.Node) bool {
	switch n.(type) {
	case *ast.IfStmt, *ast.CaseClause, *ast.CommClause, *ast.ForStmt, *ast.RangeStmt, *ast.GoStmt:
		return true
	}
	return false
}

// changeBy returns the change that a node makes. Its field is nil if the node changes nothing.
func (p *Package) changeBy(n ast.Node) change {
	store := func(target, value ast.Expr, isStep bool) change {
		if constant := p.info.Types[value].Value; constant != nil {
			return change{p.fieldIn(target), isStep, constant.String()}
		}
		return change{}
	}
	switch n := n.(type) {
	case *ast.AssignStmt:
		if n.Tok == token.ASSIGN && len(n.Lhs) == 1 {
			return store(n.Lhs[0], n.Rhs[0], false)
		}
	case *ast.IncDecStmt:
		return change{p.fieldIn(n.X), true, map[token.Token]string{token.INC: "1", token.DEC: "-1"}[n.Tok]}
	case *ast.SendStmt:
		return change{p.fieldIn(n.Chan), true, "1"}
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			return change{p.fieldIn(n.X), true, "-1"}
		}
	case *ast.CallExpr:
		callee, _ := typeutil.Callee(p.info, n).(*types.Func)
		selector, ok := n.Fun.(*ast.SelectorExpr)
		if !ok || callee == nil || callee.Pkg() == nil || callee.Pkg().Name() != "atomic" || len(n.Args) == 0 {
			break
		}
		target := selector.X
		if callee.Signature().Recv() == nil {
			target = n.Args[0]
		}
		return store(target, n.Args[len(n.Args)-1], strings.HasPrefix(callee.Name(), "Add"))
	}
	return change{}
}

// fieldIn returns the field of x.field or &x.field, or nil.
func (p *Package) fieldIn(e ast.Expr) *types.Var {
	if address, ok := e.(*ast.UnaryExpr); ok {
		e = address.X
	}
	if v := p.variableOf(e); v != nil && v.IsField() {
		return v
	}
	return nil
}

// testedIn returns the fields that a function uses in the condition of an early return, or in a non-blocking send.
func (p *Package) testedIn(f *ast.FuncDecl) fields {
	tested := fields{}
	note := func(condition ast.Node) {
		for n := range ast.Preorder(condition) {
			if e, ok := n.(*ast.SelectorExpr); ok && p.fieldIn(e) != nil {
				tested[p.fieldIn(e)] = true
			}
		}
	}
	ast.PreorderStack(f.Body, nil, func(n ast.Node, stack []ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt:
			if last := len(n.Body.List) - 1; last >= 0 && is[*ast.ReturnStmt](n.Body.List[last]) {
				note(n.Cond)
			}
		case *ast.SendStmt:
			if channelAction(n, stack)&blocks == 0 { // the send cannot block
				note(n.Chan)
			}
		}
		return true
	})
	return tested
}
