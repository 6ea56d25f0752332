package vet

import (
	"go/ast"
	"go/types"
	"slices"
	"strconv"
	"strings"
)

// checkImports checks a file's imports against the packages that are banned completely.
func (v *checker) checkImports(file *ast.File) {
	for _, spec := range file.Imports {
		path, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			continue // already reported by the type checker
		}
		if b, banned := importBan(path); banned {
			v.report(spec, b.importedAs(path))
		}
	}
}

// importBan returns the ban of a package that is banned completely.
func importBan(path string) (ban, bool) {
	for _, b := range bannedImports() {
		root, below := strings.CutSuffix(b.symbol, "/...")
		if path == root || below && strings.HasPrefix(path, root+"/") {
			return b, true
		}
	}
	return ban{}, false
}

// checkSymbol checks one use of a name.
func (v *checker) checkSymbol(id *ast.Ident, stack []ast.Node) {
	obj := v.info.Uses[id]
	if builtin, ok := obj.(*types.Builtin); ok {
		v.builtin(id, builtin.Name())
		return
	}
	if obj == nil || obj.Pkg() == nil || obj.Pkg() == v.pkg {
		return
	}
	if variable, ok := obj.(*types.Var); ok && variable.IsField() {
		if obj.Pkg().Path() == "net/http" && obj.Name() == "Timeout" {
			v.report(id, v.symbols[clientTimeout].usedAs(clientTimeout))
		}
		return // http.Client has a field Transport, which is not the type http.Transport
	}
	name := fullName(obj)
	if isMapSequence(name) {
		v.mapSequence(id, name, stack)
		return
	}
	b, banned := v.symbols[name]
	if !banned && isFunctionOrVariable(obj) && !slices.Contains(allowedSymbols(), name) {
		b, banned = v.symbols[obj.Pkg().Path()+".*"]
		if !banned && v.reportsUses { // reportsUses: report each use of a banned package, too
			b, banned = importBan(obj.Pkg().Path())
		}
	}
	if !banned || name == "(*sync.Mutex).Lock" && v.declaredHere(stack) {
		return
	}
	v.report(id, b.usedAs(name))
}

func (v *checker) builtin(id *ast.Ident, name string) {
	switch name {
	case "recover":
		v.report(id, newViolation("recover", "nothing", "the task wrapper catches a panic and keeps its stack; "+
			"only that, a call of a user's callback and a decoder may recover"))
	case "close":
		v.report(id, newViolation("close of a channel", "core.Latch", reasonScheduler))
	}
}

// fullName returns the name of an object in the form in which bannedSymbols and allowedSymbols list it.
func fullName(obj types.Object) string {
	if f, ok := obj.(*types.Func); ok {
		return f.Origin().FullName()
	}
	return obj.Pkg().Path() + "." + obj.Name()
}

// isFunctionOrVariable reports whether obj is a function or variable at package level, not a type, constant,
// method or field.
func isFunctionOrVariable(obj types.Object) bool {
	switch obj.(type) {
	case *types.Func, *types.Var:
		return obj.Parent() == obj.Pkg().Scope()
	}
	return false
}

// declaredHere reports whether the mutex of a call of Lock is declared in this package. Its declaration has then been
// checked already, and an exception there also covers its use. stack has the syntax nodes around the name Lock.
func (v *checker) declaredHere(stack []ast.Node) bool {
	sel, ok := stack[len(stack)-1].(*ast.SelectorExpr)
	if !ok {
		return false
	}
	if s := v.info.Selections[sel]; s != nil && len(s.Index()) > 1 { // promoted from an embedded field
		named := namedType(s.Recv())
		return named != nil && named.Obj().Pkg() == v.pkg
	}
	switch x := ast.Unparen(sel.X).(type) {
	case *ast.Ident:
		return v.info.Uses[x] != nil && v.info.Uses[x].Pkg() == v.pkg
	case *ast.SelectorExpr:
		return v.info.Uses[x.Sel] != nil && v.info.Uses[x.Sel].Pkg() == v.pkg
	}
	return false
}

func namedType(t types.Type) *types.Named {
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		t = p.Elem()
	}
	named, _ := types.Unalias(t).(*types.Named)
	return named
}
