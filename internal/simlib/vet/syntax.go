package vet

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"regexp"
	"strings"
)

// checkSyntax checks for statements and types that leave a decision to the Go scheduler. The cases of a select are
// covered by the report on the select.
func (v *checker) checkSyntax(n ast.Node, stack []ast.Node) {
	if isInSelectCase(n, stack) {
		return
	}
	switch n := n.(type) {
	case *ast.GoStmt:
		v.report(n, goStatement())
	case *ast.SelectStmt:
		v.report(n, newViolation("select", "a look at each in a written order, then Signal.Wait", reasonScheduler))
	case *ast.ChanType:
		v.report(n, newViolation("channel", "core.Mailbox, core.Latch or env.NewSignal", reasonScheduler))
	case *ast.SendStmt:
		v.report(n, newViolation("send on a channel", "Mailbox.Put", reasonScheduler))
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			v.report(n, newViolation("receive from a channel", "Mailbox.Take or Signal.Wait", reasonScheduler))
		}
	}
}

func goStatement() violation { return newViolation("go statement", "env.Go", reasonScheduler) }

// isInSelectCase reports whether n is part of the communication of a select case.
func isInSelectCase(n ast.Node, stack []ast.Node) bool {
	for i := len(stack) - 1; i >= 0; i-- {
		switch around := stack[i].(type) {
		case *ast.CommClause:
			return around.Comm != nil && n.Pos() < around.Comm.End()
		case *ast.FuncLit:
			return false
		}
	}
	return false
}

var pointerVerb = regexp.MustCompile(`%[-+# 0]*[0-9.*]*p`)

// checkFormat searches for "%p" in the constant arguments of formatting functions.
func (v *checker) checkFormat(call *ast.CallExpr) {
	var name string
	switch f := ast.Unparen(call.Fun).(type) {
	case *ast.Ident:
		name = f.Name
	case *ast.SelectorExpr:
		name = f.Sel.Name
	}
	if !strings.HasSuffix(name, "f") {
		return
	}
	for _, arg := range call.Args {
		value := v.info.Types[arg].Value
		if value == nil || value.Kind() != constant.String {
			continue
		}
		if pointerVerb.MatchString(strings.ReplaceAll(constant.StringVal(value), "%%", "")) {
			v.report(arg, newViolation("%p in a format", "a name or an id", reasonAddresses))
		}
	}
}

// checkRange checks a range statement over a channel or a map.
func (v *checker) checkRange(loop *ast.RangeStmt, stack []ast.Node) {
	switch {
	case hasTerm[*types.Chan](v.info.TypeOf(loop.X)):
		v.report(loop, newViolation("range over a channel", "Mailbox.Take", reasonScheduler))
	case hasTerm[*types.Map](v.info.TypeOf(loop.X)):
		if fault := v.orderDependence(loop, enclosingBody(stack)); fault != "" {
			const what = "range over a map"
			found := newViolation(what+" that "+fault, sortedKeys, reasonMapOrder)
			found.what = what
			v.report(loop, found)
		}
	}
}

// hasTerm reports whether the underlying type of t is a T, or t is a type parameter whose constraint has such a type as
// one of its terms.
func hasTerm[T types.Type](t types.Type) bool {
	if t == nil {
		return false
	}
	if param, ok := types.Unalias(t).(*types.TypeParam); ok {
		constraint, ok := param.Constraint().Underlying().(*types.Interface)
		if !ok {
			return false
		}
		for embedded := range constraint.EmbeddedTypes() {
			union, ok := embedded.(*types.Union)
			if !ok {
				if hasTerm[T](embedded) {
					return true
				}
				continue
			}
			for term := range union.Terms() {
				if hasTerm[T](term.Type()) {
					return true
				}
			}
		}
		return false
	}
	_, is := t.Underlying().(T)
	return is
}

// enclosingBody returns the body of the innermost function around a node, or nil at package level.
func enclosingBody(stack []ast.Node) *ast.BlockStmt {
	for i := len(stack) - 1; i >= 0; i-- {
		switch f := stack[i].(type) {
		case *ast.FuncDecl:
			return f.Body
		case *ast.FuncLit:
			return f.Body
		}
	}
	return nil
}
