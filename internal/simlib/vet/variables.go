package vet

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// checkPackageVariables checks a file's package variables. It allows sentinels and tables that nobody writes.
func (v *checker) checkPackageVariables(file *ast.File, written map[types.Object]bool) {
	for _, decl := range file.Decls {
		group, ok := decl.(*ast.GenDecl)
		if !ok || group.Tok != token.VAR {
			continue
		}
		for _, spec := range group.Specs {
			spec := spec.(*ast.ValueSpec)
			for i, name := range spec.Names {
				if name.Name == "_" || v.isSentinel(spec, i) || v.isTable(name, written) {
					continue
				}
				v.report(name, variableViolation(name.Name, "a field, a constant or a function", reasonShared))
			}
		}
	}
}

func variableViolation(name, instead string, why reason) violation {
	v := newViolation("package variable "+name, instead, why)
	v.declared = name
	return v
}

// isSentinel reports whether the i-th variable of spec is initialized with errors.New(...) or fmt.Errorf(...).
func (v *checker) isSentinel(spec *ast.ValueSpec, i int) bool {
	if i >= len(spec.Values) {
		return false
	}
	call, ok := spec.Values[i].(*ast.CallExpr)
	if !ok {
		return false
	}
	name := v.callee(call)
	return name == "errors.New" || name == "fmt.Errorf"
}

// isTable reports whether a variable is effectively a constant: it is unexported, is never written, and holds plain
// values, whose copies give no access to the original.
func (v *checker) isTable(name *ast.Ident, written map[types.Object]bool) bool {
	obj := v.info.Defs[name]
	if obj == nil || obj.Exported() || written[obj] {
		return false
	}
	switch t := obj.Type().Underlying().(type) {
	case *types.Slice:
		return hasNoReferences(t.Elem())
	case *types.Map:
		return hasNoReferences(t.Elem())
	default:
		return hasNoReferences(obj.Type()) || isSafeLibraryValue(obj.Type())
	}
}

// isSafeLibraryValue reports whether t is a standard type whose methods never change the meaning of a value.
func isSafeLibraryValue(t types.Type) bool {
	named := namedType(t)
	if named == nil || named.Obj().Pkg() == nil {
		return false
	}
	switch named.Obj().Pkg().Path() + "." + named.Obj().Name() {
	case "regexp.Regexp", "strings.Replacer", "reflect.Type", "embed.FS":
		return true
	}
	return false
}

// packageVariableWrites returns the package variables that some file of the package might change. The only uses that
// cannot change a variable are reading an element, a field or the length, ranging, and copying a plain value.
func (v *checker) packageVariableWrites(files []*ast.File) map[types.Object]bool {
	written := map[types.Object]bool{}
	for _, file := range files {
		ast.PreorderStack(file, nil, func(n ast.Node, stack []ast.Node) bool {
			id, ok := n.(*ast.Ident)
			if !ok {
				return true
			}
			obj, ok := v.info.Uses[id].(*types.Var)
			if ok && obj.Parent() == v.pkg.Scope() && !v.onlyReads(id, stack) {
				written[obj] = true
			}
			return true
		})
	}
	return written
}

// onlyReads follows a use of a package variable outwards, through elements and fields, to the operation on it.
func (v *checker) onlyReads(use ast.Expr, stack []ast.Node) bool {
	for i := len(stack) - 1; i >= 0; i-- {
		switch parent := stack[i].(type) {
		case *ast.ParenExpr:
		case *ast.SelectorExpr:
			if s := v.info.Selections[parent]; s != nil && s.Kind() == types.MethodVal {
				return !pointerMethodOnValue(s)
			}
		case *ast.IndexExpr:
			if parent.X != use {
				return true // the variable is the index, not the indexed value
			}
		case *ast.UnaryExpr:
			return parent.Op != token.AND
		case *ast.IncDecStmt:
			return false
		case *ast.AssignStmt:
			if slices.Contains(parent.Lhs, use) {
				return false
			}
			return v.copies(use)
		case *ast.RangeStmt:
			return parent.X == use
		case *ast.CallExpr:
			if f, ok := parent.Fun.(*ast.Ident); ok && (f.Name == "len" || f.Name == "cap") {
				return true
			}
			return parent.Fun == use || v.copies(use)
		case *ast.SliceExpr:
			return false
		default:
			return v.copies(use)
		}
		use = stack[i].(ast.Expr)
	}
	return true
}

// pointerMethodOnValue reports whether calling the method takes the address of a variable that is not a
// pointer.
func pointerMethodOnValue(s *types.Selection) bool {
	signature := s.Obj().(*types.Func).Signature()
	_, wantsPointer := signature.Recv().Type().(*types.Pointer)
	_, isPointer := s.Recv().Underlying().(*types.Pointer)
	return wantsPointer && !isPointer
}

// copies reports whether passing on the value gives no access to the variable.
func (v *checker) copies(use ast.Expr) bool {
	t := v.info.TypeOf(use)
	return t != nil && (hasNoReferences(t) || isSafeLibraryValue(t))
}
