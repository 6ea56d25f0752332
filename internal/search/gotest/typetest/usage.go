package typetest

import (
	"cmp"
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"
)

// usage is how the tests and Examples of a package create values and call methods and functions.
type usage struct {
	variables     []*variable // the local variables, in the order of the source
	byObject      map[types.Object]*variable
	calls         []testCall // the calls of methods
	functionCalls []testCall
	passed        map[types.Object]ast.Expr // the first value of a test helper's parameter, or of a loop's key
	ranged        map[types.Object]ast.Expr // for the variable of a loop, the expression that the loop ranges over
}

// variable is a local variable of a test.
type variable struct {
	object types.Object
	value  ast.Expr // the first value that the variable gets; nil for the zero value
	// index is the variable's position among the results of value, and resultCount is the number of these results.
	index, resultCount int
	following          []ast.Stmt // the statements after the declaration, in the same block
}

// testCall is a call of a method or a function in a test.
type testCall struct {
	*ast.CallExpr
	method       *types.Func
	on           types.Type    // the type of the receiver
	receiver     *variable     // nil if the receiver is not a local variable
	test         *ast.FuncDecl // the test function that contains the call
	isConcurrent bool          // The call is not in the goroutine that has created the receiver.
	isDetached   bool          // The call is the subject of a go statement, as in go v.Run().
	isDeferred   bool
}

func (p *Package) readUsage() *usage {
	u := &usage{
		byObject: map[types.Object]*variable{},
		passed:   map[types.Object]ast.Expr{}, ranged: map[types.Object]ast.Expr{},
	}
	for _, f := range p.functions {
		if !p.isInTest(f.Pos()) {
			continue
		}
		ast.PreorderStack(f.Body, nil, func(n ast.Node, stack []ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				for i, target := range n.Lhs {
					if name, ok := target.(*ast.Ident); ok {
						u.assign(p.info.ObjectOf(name), i, len(n.Lhs), n.Rhs, statementsAfter(n, stack))
					}
				}
			case *ast.ValueSpec:
				for i, name := range n.Names {
					u.assign(p.info.Defs[name], i, len(n.Names), n.Values, statementsAfter(n, stack))
				}
			case *ast.RangeStmt:
				u.addLoop(p, n)
			case *ast.CallExpr:
				u.addFunctionCall(p, f, n, stack)
				u.addCall(p, f, n, stack)
			}
			return true
		})
	}
	return u
}

func (u *usage) addLoop(p *Package, loop *ast.RangeStmt) {
	if name, ok := loop.Value.(*ast.Ident); ok && p.info.Defs[name] != nil {
		u.ranged[p.info.Defs[name]] = loop.X
	}
	key, _ := loop.Key.(*ast.Ident)
	if table, ok := u.exampleOf(p, loop.X, maxExampleDepth).(*ast.CompositeLit); ok && len(table.Elts) > 0 {
		if first, ok := table.Elts[0].(*ast.KeyValueExpr); ok && p.info.Defs[key] != nil {
			u.passed[p.info.Defs[key]] = first.Key
		}
	}
}

func statementsAfter(n ast.Node, stack []ast.Node) []ast.Stmt {
	for _, outer := range slices.Backward(stack) {
		if block, ok := outer.(*ast.BlockStmt); ok {
			return block.List[slices.IndexFunc(block.List, func(s ast.Stmt) bool { return contains(s, n.Pos()) })+1:]
		}
	}
	return nil
}

func (u *usage) assign(object types.Object, index, targets int, values []ast.Expr, following []ast.Stmt) {
	v := u.byObject[object]
	if object == nil || object.Name() == "_" || v != nil && v.value != nil {
		return
	}
	if v == nil {
		v = &variable{object: object}
		u.variables, u.byObject[object] = append(u.variables, v), v
	}
	v.following = following
	if len(values) == targets {
		v.value, v.resultCount = values[index], 1
	} else if len(values) == 1 {
		v.value, v.index, v.resultCount = values[0], index, targets
	}
}

func (u *usage) addCall(p *Package, test *ast.FuncDecl, call *ast.CallExpr, stack []ast.Node) {
	selector, _ := call.Fun.(*ast.SelectorExpr)
	selection := p.info.Selections[selector]
	if selection == nil || selection.Kind() != types.MethodVal {
		return
	}
	c := testCall{CallExpr: call, on: selection.Recv(), test: test}
	c.method, _ = selection.Obj().(*types.Func)
	root := p.rootOf(selector.X)
	if _, isVariable := selector.X.(*ast.Ident); isVariable {
		c.receiver = u.byObject[root]
	}
	_, c.isDetached = stack[len(stack)-1].(*ast.GoStmt)
	_, c.isDeferred = stack[len(stack)-1].(*ast.DeferStmt)
	c.isConcurrent = root != nil && slices.ContainsFunc(stack, func(n ast.Node) bool {
		return startsGoroutine(n) && !contains(n, root.Pos())
	})
	u.calls = append(u.calls, c)
}

func (u *usage) addFunctionCall(p *Package, test *ast.FuncDecl, call *ast.CallExpr, stack []ast.Node) {
	f := typeutil.StaticCallee(p.info, call)
	if f == nil || f.Signature().Recv() != nil || p.declarations[f] == nil {
		return
	}
	u.functionCalls = append(u.functionCalls,
		testCall{CallExpr: call, method: f, test: test, isConcurrent: slices.ContainsFunc(stack, startsGoroutine)})
	for i, parameter := range slices.Collect(f.Signature().Params().Variables()) {
		if u.passed[parameter] == nil && i < len(call.Args) &&
			types.AssignableTo(p.typeOf(call.Args[i]), parameter.Type()) {
			u.passed[parameter] = call.Args[i]
		}
	}
}

// exampleOf returns an expression for one value of a helper's parameter, of a loop's variable, or of a field of these,
// as in a table of cases. It returns nil if it finds none.
func (u *usage) exampleOf(p *Package, e ast.Expr, depth int) ast.Expr {
	if depth == 0 {
		return nil
	}
	switch e := e.(type) {
	case *ast.Ident:
		object := p.info.Uses[e]
		if v := u.byObject[object]; v != nil && v.resultCount == 1 {
			return u.exampleOf(p, v.value, depth-1)
		}
		if table, ok := u.exampleOf(p, u.ranged[object], depth-1).(*ast.CompositeLit); ok && len(table.Elts) > 0 {
			return u.exampleOf(p, table.Elts[0], depth-1)
		}
		if isLocal(object) {
			return u.exampleOf(p, u.passed[object], depth-1)
		}
	case *ast.KeyValueExpr:
		return e.Value
	case *ast.SelectorExpr:
		if selection := p.info.Selections[e]; selection != nil {
			row, _ := u.exampleOf(p, e.X, depth-1).(*ast.CompositeLit)
			return fieldOf(row, selection)
		}
	}
	return e
}

// fieldOf returns the value of a field in a literal, which may be nil.
func fieldOf(row *ast.CompositeLit, field *types.Selection) ast.Expr {
	if row == nil || field.Kind() != types.FieldVal {
		return nil
	}
	for i, element := range row.Elts {
		switch pair, isKeyed := element.(*ast.KeyValueExpr); {
		case isKeyed && types.ExprString(pair.Key) == field.Obj().Name():
			return pair.Value
		case !isKeyed && slices.Equal(field.Index(), []int{i}):
			return element
		}
	}
	return nil
}

func startsGoroutine(n ast.Node) bool {
	if call, ok := n.(*ast.CallExpr); ok {
		selector, ok := call.Fun.(*ast.SelectorExpr)
		return ok && (selector.Sel.Name == "Go" || selector.Sel.Name == "RunParallel")
	}
	return is[*ast.GoStmt](n)
}

// rootOf returns the object at the root of an expression, such as a in a.b[i].c, or nil.
func (p *Package) rootOf(e ast.Expr) types.Object {
	switch e := e.(type) {
	case *ast.SelectorExpr:
		return p.rootOf(e.X)
	case *ast.IndexExpr:
		return p.rootOf(e.X)
	case *ast.Ident:
		return p.info.Uses[e]
	}
	return nil
}

// callsOn returns the calls whose receiver has the named type, directly or behind an interface.
func (u *usage) callsOn(p *Package, name *types.TypeName) []testCall {
	return slices.DeleteFunc(slices.Clone(u.calls), func(c testCall) bool {
		return !isInstanceOf(c.on, name) && !p.isOnlyImplementation(name, c.on) &&
			(c.receiver == nil || c.receiver.value == nil || !p.mayYieldType(c.receiver.value, name, maxCallDepth))
	})
}

// isOnlyImplementation reports whether a type is the only one of its package with the methods of an interface.
// Interfaces of the standard library do not count, because they have many implementations elsewhere.
func (p *Package) isOnlyImplementation(name *types.TypeName, t types.Type) bool {
	named := namedOf(t)
	if named == nil || !types.IsInterface(t) || named.Obj().Pkg() == nil ||
		named.Obj().Pkg() != p.types && isStandard(named.Obj().Pkg().Path()) {
		return false
	}
	return types.AssignableTo(types.NewPointer(name.Type()), t) && len(p.implementations(named)) == 1
}

// valuesOf returns the variables of a type, ordered by how many different methods a test calls on them, the most first.
// A variable on which a test calls many methods is likely to be fully set up.
func (u *usage) valuesOf(p *Package, name *types.TypeName) (values []*variable) {
	methods := map[*variable][]string{}
	for _, c := range u.callsOn(p, name) {
		if c.receiver != nil && !slices.Contains(methods[c.receiver], c.method.Name()) {
			methods[c.receiver] = append(methods[c.receiver], c.method.Name())
		}
	}
	for _, v := range u.variables {
		_, isStruct := v.object.Type().Underlying().(*types.Struct)
		if methods[v] != nil && (v.value != nil || isStruct) {
			values = append(values, v)
		}
	}
	slices.SortStableFunc(values, func(a, b *variable) int { return cmp.Compare(len(methods[b]), len(methods[a])) })
	return values
}
