package typetest

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// isStream reports whether a field or a result is a stream: a channel of values, not of mere signals, from which a
// caller can receive.
func isStream(v *types.Var) bool {
	channel, ok := v.Type().Underlying().(*types.Chan)
	return ok && channel.Elem().String() != "struct{}" && (v.Exported() || !v.IsField())
}

// unreadStreams returns the streams that a program (the calls that ops.Check has generated) could receive from, and
// does not.
func (t Test) unreadStreams(p program.Program) []*types.Var {
	all := fieldsOf(t.named)
	for _, m := range slices.DeleteFunc(t.methodsOf(p.Calls()), method.isDrained) {
		for result := range m.Signature().Results().Variables() {
			all = append(append(all, result), fieldsOf(namedOf(result.Type()))...)
		}
	}
	return slices.DeleteFunc(all, func(v *types.Var) bool { return !isStream(v) })
}

// waitsForReader reports whether a goroutine waits to send on a channel that may be an unread stream. played is the
// program that the test has run.
func (p *Package) waitsForReader(g program.Goroutine, t Test, played program.Program) bool {
	streams := t.unreadStreams(played)
	if len(streams) == 0 || g.State != "select" && g.State != "chan send" {
		return false
	}
	channels, ok := p.sendsAt(g.File, g.Line)
	return !ok || slices.ContainsFunc(channels, func(channel ast.Expr) bool {
		return !p.isPrivate(channel) && slices.ContainsFunc(streams, func(stream *types.Var) bool {
			sent, ok := p.info.TypeOf(channel).Underlying().(*types.Chan)
			return !ok || t.named != nil && t.named.TypeParams() != nil || // Each method has its own type parameters.
				types.Identical(sent.Elem(), stream.Type().Underlying().(*types.Chan).Elem())
		})
	})
}

// sendsAt returns the channels on which the statement of a line sends. ok is false if the source has no send or select
// statement at that line.
func (p *Package) sendsAt(file string, line int) (channels []ast.Expr, ok bool) {
	f, _ := p.functionAt(file, line)
	if f == nil {
		return nil, false
	}
	for n := range ast.Preorder(f.Body) {
		statements := []ast.Node{n}
		if s, isSelect := n.(*ast.SelectStmt); isSelect && p.positions.Position(s.Pos()).Line == line {
			ok = true
			for _, clause := range s.Body.List {
				statements = append(statements, clause.(*ast.CommClause).Comm)
			}
		}
		for _, s := range statements {
			if send, isSend := s.(*ast.SendStmt); isSend && p.positions.Position(n.Pos()).Line == line {
				channels, ok = append(channels, send.Chan), true
			}
		}
	}
	return channels, ok
}

// isPrivate reports whether no caller can get a channel: it is in an unexported variable or field, which the package
// never copies, and to which it assigns only new channels.
func (p *Package) isPrivate(channel ast.Expr) bool {
	v := p.variableOf(channel)
	if v == nil || v.Exported() || v.Pkg() != p.types {
		return false
	}
	isPrivate := true
	for _, file := range p.ownFiles {
		ast.PreorderStack(file, nil, func(n ast.Node, outer []ast.Node) bool {
			e, ok := n.(ast.Expr)
			if !ok || p.variableOf(e) != v {
				return !p.isInTest(n.Pos())
			}
			isPrivate = isPrivate && keepsChannel(outer[len(outer)-1], e, v)
			return false
		})
	}
	return isPrivate
}

// variableOf returns the variable or the field that an expression names, or nil.
func (p *Package) variableOf(e ast.Expr) *types.Var {
	if selector, ok := e.(*ast.SelectorExpr); ok {
		e = selector.Sel
	}
	if name, ok := e.(*ast.Ident); ok {
		if v, ok := p.info.ObjectOf(name).(*types.Var); ok {
			return v.Origin()
		}
	}
	return nil
}

// keepsChannel reports whether a node that uses the channel variable v keeps it private: the node neither copies the
// channel elsewhere, nor assigns an existing channel to v.
func keepsChannel(n ast.Node, channel ast.Expr, v *types.Var) bool {
	isCall := func(e ast.Expr, names ...string) bool {
		call, ok := e.(*ast.CallExpr)
		return ok && slices.Contains(names, types.ExprString(call.Fun))
	}
	switch n := n.(type) {
	case *ast.Field:
		return v.IsField()
	case *ast.SendStmt:
		return n.Chan == channel
	case *ast.UnaryExpr:
		return n.Op == token.ARROW
	case *ast.RangeStmt:
		return n.X == channel
	case *ast.CallExpr:
		return isCall(n, "close", "len", "cap")
	case *ast.KeyValueExpr:
		return n.Key == channel && isCall(n.Value, "make")
	case *ast.AssignStmt:
		at := slices.Index(n.Lhs, channel)
		return at >= 0 && len(n.Rhs) == len(n.Lhs) && isCall(n.Rhs[at], "make")
	}
	return false
}
