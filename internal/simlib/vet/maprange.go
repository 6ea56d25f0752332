package vet

import (
	"go/ast"
	"go/token"
	"go/types"
)

// orderDependence describes how the result of a range over a map may depend on the order of iteration; "" if it
// cannot. It accepts a few known patterns and rejects everything else.
func (v *checker) orderDependence(loop *ast.RangeStmt, body *ast.BlockStmt) string {
	t := &iteration{
		v: v, key: rangeVariable(v.info, loop.Key),
		fresh: map[types.Object]bool{}, gathered: map[string]string{}, targets: map[ast.Expr]bool{},
	}
	if loop.Tok == token.ASSIGN && (loop.Key != nil || loop.Value != nil) {
		return "leaves its last turn in an outer variable"
	}
	t.fresh[t.key], t.fresh[rangeVariable(v.info, loop.Value)] = true, true
	t.block(loop.Body)
	t.checkReads(loop.Body)
	if t.fault == "" && t.exit != "" && len(t.gathered) > 0 {
		t.fault = "gathers until it returns"
	}
	if t.fault == "" {
		for _, slice := range t.collected {
			if !v.sortedAfter(body, loop.End(), slice) {
				t.fault = "collects into " + slice + ", which is not sorted afterwards in this function"
			}
		}
	}
	return t.fault
}

func rangeVariable(info *types.Info, e ast.Expr) types.Object {
	if id, ok := e.(*ast.Ident); ok && id.Name != "_" {
		return info.Defs[id]
	}
	return nil
}

// An iteration records what the body of a range over a map does, as far as the order could matter. To gather is to
// accumulate into a variable outside the loop, such as a sum, a map or a slice.
type iteration struct {
	v     *checker
	key   types.Object
	fresh map[types.Object]bool // the variables that exist only within one iteration

	gathered  map[string]string // by expression that is gathered into: the kind of update, which must not vary
	collected []string          // the gathered slices, which must be sorted afterwards
	targets   map[ast.Expr]bool // where a gathered expression is the target of its own update
	exit      string            // the return statement in the body, as text; "" if there is none
	fault     string            // the first dependency on the order
}

func (t *iteration) fail(what string) {
	if t.fault == "" {
		t.fault = what
	}
}

func (t *iteration) block(b *ast.BlockStmt) {
	for _, s := range b.List {
		t.statement(s)
	}
}

func (t *iteration) statement(s ast.Stmt) {
	switch s := s.(type) {
	case nil, *ast.EmptyStmt:
	case *ast.DeclStmt:
		t.declare(s)
	case *ast.BlockStmt:
		t.block(s)
	case *ast.IfStmt:
		t.statement(s.Init)
		t.block(s.Body)
		t.statement(s.Else)
	case *ast.RangeStmt: // the range over the inner value is checked as a separate loop
		t.markFresh(s.Key)
		t.markFresh(s.Value)
		t.block(s.Body)
	case *ast.BranchStmt:
		if s.Tok != token.CONTINUE {
			t.fail("stops at whichever turn comes first (" + s.Tok.String() + ")")
		}
	case *ast.ReturnStmt:
		t.checkReturn(s)
	case *ast.AssignStmt:
		t.assign(s)
	case *ast.IncDecStmt:
		t.add(s.X)
	case *ast.ExprStmt:
		t.checkDelete(s)
	default:
		t.fail("does more than gather")
	}
}

// markFresh records the variable that an inner range declares in e. An assignment to an existing variable is a fault.
func (t *iteration) markFresh(e ast.Expr) {
	if id, ok := e.(*ast.Ident); ok && t.v.info.Defs[id] != nil {
		t.fresh[t.v.info.Defs[id]] = true
	} else if ok && id.Name != "_" {
		t.fail("assigns " + id.Name + " in every turn")
	}
}

func (t *iteration) declare(s ast.Stmt) {
	ast.Inspect(s, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			for _, name := range spec.Names {
				t.fresh[t.v.info.Defs[name]] = true
			}
		}
		return true
	})
}

// checkReturn accepts a return statement if all returns in the loop have the same constants. Such a loop only tests
// whether some element exists, which does not depend on the order.
func (t *iteration) checkReturn(s *ast.ReturnStmt) {
	exit := "return"
	for _, e := range s.Results {
		value := t.v.info.Types[e]
		if value.Value == nil && !value.IsNil() {
			t.fail("returns what whichever turn came first found")
			return
		}
		exit += " " + types.ExprString(e)
	}
	if t.exit != "" && t.exit != exit {
		t.fail("returns one thing or another, whichever turn comes first")
	}
	t.exit = exit
}
