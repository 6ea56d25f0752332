package vet

import (
	"go/ast"
	"go/types"
	"strings"
)

// checkAtomics checks what a function stores in atomic variables. Storing a value that was computed from an earlier
// load loses what others store in between. No schedule of a World interrupts the two operations, and the race
// detector does not report them, so no other check finds this. A maximum or minimum of two values is allowed,
// because usually only one task stores it.
func (v *checker) checkAtomics(function *ast.FuncDecl) {
	if function.Body == nil {
		return
	}
	from := map[types.Object]string{} // local variables, and the atomic variable from which they were loaded
	ast.Inspect(function.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				if id, ok := n.Lhs[min(i, len(n.Lhs)-1)].(*ast.Ident); ok && len(n.Lhs) == len(n.Rhs) {
					from[v.info.ObjectOf(id)] = v.loadedIn(value, from)
				}
			}
		case *ast.CallExpr:
			if operation, variable := v.atomicCall(n); operation == "Store" {
				if v.loadedIn(n.Args[len(n.Args)-1], from) == variable {
					v.report(n, newViolation("Store of what was made from a Load of "+variable,
						"Add, CompareAndSwap or env.NewLocker",
						"what others store in between is lost, and no schedule comes between the two"))
				}
			}
		}
		return true
	})
}

// loadedIn returns the atomic variable that an expression loads, or whose loaded value it uses; empty if there
// is none.
func (v *checker) loadedIn(value ast.Expr, from map[types.Object]string) (variable string) {
	ast.Inspect(value, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			if of := from[v.info.Uses[n]]; of != "" {
				variable = of
			}
		case *ast.CallExpr:
			if id, ok := n.Fun.(*ast.Ident); ok && (id.Name == "max" || id.Name == "min") {
				return false
			}
			if operation, of := v.atomicCall(n); operation == "Load" {
				variable = of
			}
		}
		return true
	})
	return variable
}

// atomicCall returns the operation of a call to package sync/atomic, Load or Store, and the variable as written
// in the source. Both are empty for any other call.
func (v *checker) atomicCall(call *ast.CallExpr) (operation, variable string) {
	selector, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr)
	if !ok {
		return "", ""
	}
	function, ok := v.info.Uses[selector.Sel].(*types.Func)
	if !ok || function.Pkg() == nil || function.Pkg().Path() != "sync/atomic" {
		return "", ""
	}
	of := selector.X
	if function.Signature().Recv() == nil { // atomic.LoadInt64(&x)
		address, ok := ast.Unparen(call.Args[0]).(*ast.UnaryExpr)
		if !ok {
			return "", ""
		}
		of = address.X
	}
	for _, operation := range []string{"Load", "Store"} {
		if strings.HasPrefix(function.Name(), operation) {
			return operation, types.ExprString(of)
		}
	}
	return "", ""
}
