package typetest

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"time"
)

// excerpt copies code out of a test, with the declarations of the local variables that it needs.
type excerpt struct {
	*writer
	statements []string
	declared   []types.Object
	failed     bool // the code needs something that cannot be copied
	waits      bool // the code calls a function that waits for another goroutine
}

// copyValue returns the body of a function that returns an expression of a test.
func (w *writer) copyValue(e ast.Expr) (body string, ok bool) {
	x := &excerpt{writer: w}
	text := x.copy(e)
	return x.body(text), !x.failed && !x.waits && w.isInPackage(e.Pos()) == w.inPackage && !w.alwaysPanics(w.typeOf(e))
}

// alwaysPanics reports whether a type is a stub whose only method begins with a panic.
func (p *Package) alwaysPanics(t types.Type) bool {
	named := namedOf(t)
	return named != nil && named.NumMethods() == 1 && every(p.bodiesOf(named.Method(0)), func(f *ast.FuncDecl) bool {
		return len(f.Body.List) > 0 && strings.HasPrefix(p.text(f.Body.List[0].Pos(), f.End()), "panic(")
	})
}

func (x *excerpt) body(result string) string {
	if len(x.statements) == 0 {
		return "{ return " + result + " }"
	}
	return "{\n" + strings.Join(x.statements, "\n") + "\nreturn " + result + "\n}"
}

// copy returns the text of some code for the generated test.
func (x *excerpt) copy(code ast.Node) string {
	var b strings.Builder
	from := code.Pos()
	ast.PreorderStack(code, []ast.Node{nil}, func(n ast.Node, stack []ast.Node) bool {
		e, ok := n.(ast.Expr)
		if !ok {
			return true
		}
		x.failed = x.failed || x.needsItsTest(e)
		// Code that receives or waits may block, because the goroutine that it waits for is not copied.
		if !slices.ContainsFunc(stack, is[*ast.FuncLit]) && !is[*ast.FuncLit](e) {
			receive, ok := e.(*ast.UnaryExpr)
			x.failed = x.failed || ok && receive.Op == token.ARROW
			call, ok := e.(*ast.CallExpr)
			x.waits = x.waits || ok && x.effectsIn(call).does(awaits)
		}
		text := x.temporaryPath(x.destinationOf(e, stack[len(stack)-1]))
		if text == "" {
			text = x.replacement(e, code)
		}
		if text != "" {
			b.WriteString(x.text(from, e.Pos()) + text)
			from = e.End()
		}
		return text == ""
	})
	return b.String() + x.text(from, code.End())
}

// needsItsTest reports whether an expression needs a file, a server or a command line that only its own test has.
func (x *excerpt) needsItsTest(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	if !ok || len(call.Args) == 0 {
		return is[*ast.SelectorExpr](e) && types.ExprString(e) == "os.Args"
	}
	switch path := x.info.Types[call.Args[0]].Value; types.ExprString(call.Fun) {
	case "os.Create", "os.OpenFile":
		return path != nil
	case "os.Open":
		return path != nil && !strings.Contains(path.String(), "testdata")
	case "http.Get", "net.Dial":
		return true
	}
	return false
}

// replacement returns the text that replaces an expression in the copy of some code, or "" if the expression is copied
// as it is.
func (x *excerpt) replacement(e ast.Expr, code ast.Node) string {
	root := x.rootOf(e)
	if text := x.duration(e); text != "" {
		return text
	}
	if isLocal(root) && !contains(code, root.Pos()) {
		if text := x.inlined(e, root); text != "" {
			return text
		}
	}
	switch e := e.(type) {
	case *ast.FuncLit:
		return x.callback(e)
	case *ast.SelectorExpr:
		if _, isName := e.X.(*ast.Ident); isName {
			if _, isPackage := root.(*types.PkgName); isPackage && x.info.Uses[e.Sel] != nil {
				return x.objectName(x.info.Uses[e.Sel])
			}
		}
	case *ast.Ident:
		if isLocal(root) && !contains(code, root.Pos()) {
			x.declare(root, e.Pos())
		} else if root != nil && root.Pkg() != nil && root.Parent() == root.Pkg().Scope() {
			return x.objectName(root) // A dot import may have declared it.
		}
	}
	return ""
}

// duration returns the source of a duration in whole seconds that replaces a constant duration, or "" if the expression
// stays. It lengthens the short intervals that tests use: a run lasts a minute of virtual time, in which a fast ticker
// would be costly.
func (x *excerpt) duration(e ast.Expr) string {
	value := x.info.Types[e].Value
	if _, isFactor := e.(*ast.BasicLit); isFactor || value == nil || x.typeOf(e).String() != "time.Duration" {
		return ""
	}
	d, _ := constant.Int64Val(value)
	switch _, isProduct := e.(*ast.BinaryExpr); {
	case d >= int64(time.Microsecond) && d < int64(2*time.Second):
		return x.qualified("time", "Second")
	case d > int64(time.Second) && isProduct:
		return fmt.Sprint(d/int64(time.Second), " * ", x.qualified("time", "Second"))
	}
	return ""
}

// maxExampleDepth bounds how many names are followed, one after another, to find an example of a name's value in the
// tests.
const maxExampleDepth = 8

// inlined returns a value to use for an expression whose root is a local name that cannot be declared by copying a
// statement, such as a parameter. It returns "" if there is none.
func (x *excerpt) inlined(e ast.Expr, root types.Object) string {
	value, t := x.info.Types[e].Value, x.typeOf(e)
	switch _, isConstant := root.(*types.Const); {
	case isConstant && value != nil:
		return x.name(types.Default(t)) + "(" + value.ExactString() + ")"
	case t.String() == "*testing.T", t.String() == "testing.TB":
		return "t"
	case x.usage.byObject[root] != nil:
		return ""
	}
	_, isBasic := t.Underlying().(*types.Basic)
	switch example := x.usage.exampleOf(x.Package, e, maxExampleDepth); {
	// An int gets a small guessed value, with which the tested type soon reaches its limits.
	case isBasic && types.Identical(t, types.Typ[types.Int]):
	case example != nil && !x.usesLocals(example, example):
		if _, isBinary := example.(*ast.BinaryExpr); isBinary {
			return "(" + x.copy(example) + ")"
		}
		return x.copy(example)
	case !isBasic:
		return ""
	}
	return x.guessArgument(t)
}

// destinationOf returns the package's field or parameter to which the node parent assigns or passes an expression, or
// nil.
func (x *excerpt) destinationOf(e ast.Expr, parent ast.Node) (destination *types.Var) {
	switch parent := parent.(type) {
	case *ast.KeyValueExpr:
		if parent.Value == e {
			destination, _ = x.rootOf(parent.Key).(*types.Var)
		}
	case *ast.CallExpr:
		f, ok := x.typeOf(parent.Fun).(*types.Signature)
		if at := slices.Index(parent.Args, e); ok && at >= 0 && at < f.Params().Len() {
			destination = f.Params().At(at)
		}
	}
	if destination == nil || destination.Pkg() != x.types {
		return nil
	}
	return destination
}

func isLocal(o types.Object) bool {
	_, isPackage := o.(*types.PkgName)
	return o != nil && !isPackage && o.Pkg() != nil && o.Parent() != nil && o.Parent() != o.Pkg().Scope()
}

// usesLocals reports whether code uses a local name whose declaration is not within the syntax node outside.
func (x *excerpt) usesLocals(code, outside ast.Node) bool {
	for n := range ast.Preorder(code) {
		if name, ok := n.(*ast.Ident); ok && isLocal(x.info.Uses[name]) && !contains(outside, x.info.Uses[name].Pos()) {
			return true
		}
	}
	return false
}

// callback returns a stub for a function literal that waits, or uses variables of its test. Such a literal counts,
// checks or blocks calls in a way that fits only the original test. The stub keeps the final return statement, if it
// can.
func (x *excerpt) callback(f *ast.FuncLit) string {
	signature, ok := x.typeOf(f).(*types.Signature)
	if !ok || signature.Results().Len() > 0 && !x.usesLocals(f.Body, f) && !receives(f) || len(f.Body.List) == 0 {
		return ""
	}
	if last, ok := f.Body.List[len(f.Body.List)-1].(*ast.ReturnStmt); ok && !x.usesLocals(last, last) {
		return x.copy(f.Type) + " { " + x.copy(last) + " }"
	}
	return x.stubFunction(signature)
}

// receives reports whether some code receives from a channel.
func receives(code ast.Node) bool {
	for n := range ast.Preorder(code) {
		if e, ok := n.(*ast.UnaryExpr); ok && e.Op == token.ARROW {
			return true
		}
	}
	return false
}

// declare adds the declaration of a variable, and the assignments to its fields before a position.
func (x *excerpt) declare(object types.Object, until token.Pos) {
	v := x.usage.byObject[object]
	// The connection's peer is not copied, so use a stand-in connection.
	if object.Type().String() == "net.Conn" && !slices.Contains(x.declared, object) {
		x.declared = append(x.declared, object)
		x.add(object.Name() + " := " + x.standardValue(object.Type()))
		return
	}
	// A call that stores something in a package variable would carry state from one run to the next.
	x.failed = x.failed || v == nil || v.value != nil && x.effectsIn(v.value).does(storesGlobal)
	// The count of a WaitGroup is right only for the calls of the original test.
	x.failed = x.failed || strings.TrimPrefix(object.Type().String(), "*") == "sync.WaitGroup"
	if x.failed || slices.Contains(x.declared, object) {
		return
	}
	x.declared = append(x.declared, object)
	x.add(x.declaration(v))
	for _, s := range v.following {
		if s.End() < until && x.setsFieldOf(s, object) {
			x.add(x.copy(s))
		}
	}
}

func (x *excerpt) add(statement string) { x.statements = append(x.statements, statement) }

// checkError is the source that ends the generated test if err is set.
const checkError = "\nif err != nil {\nt.Fatal(err)\n}"

// declaration returns the statement that declares a variable of a test. The variable may be one of several results of a
// call: v.resultCount is their number, and v.index its position.
func (x *excerpt) declaration(v *variable) string {
	if v.value == nil {
		return fmt.Sprintf("var %s %s", v.object.Name(), x.name(v.object.Type()))
	}
	names, check := slices.Repeat([]string{"_"}, v.resultCount), ""
	if results, ok := x.typeOf(v.value).(*types.Tuple); ok && v.index < v.resultCount-1 && endsWithError(results) {
		names[v.resultCount-1], check = "err", checkError
	}
	names[v.index] = v.object.Name()
	return strings.Join(names, ", ") + " := " + x.copy(v.value) + check
}

func endsWithError(results *types.Tuple) bool {
	return results.Len() > 1 && results.At(results.Len()-1).Type().String() == "error"
}

// setsFieldOf reports whether a statement assigns to an exported field of a variable, as a user could, or to any
// field of a zero value.
func (x *excerpt) setsFieldOf(s ast.Stmt, object types.Object) bool {
	assignment, ok := s.(*ast.AssignStmt)
	if !ok || len(assignment.Lhs) != 1 {
		return false
	}
	field, ok := assignment.Lhs[0].(*ast.SelectorExpr)
	return ok && (field.Sel.IsExported() || x.usage.byObject[object].value == nil) && x.rootOf(field) == object
}

// addSetup adds the statements that prepare a variable, up to the first call of a method that isSetup rejects.
func (x *excerpt) addSetup(v *variable, isSetup func(method string) bool) {
	for _, s := range v.following {
		at := slices.IndexFunc(x.usage.calls, func(c testCall) bool { return c.receiver == v && contains(s, c.Pos()) })
		switch {
		case x.setsFieldOf(s, v.object):
			x.add(x.copy(s))
		case at < 0 || is[*ast.DeferStmt](s):
		case !isSetup(x.usage.calls[at].method.Name()):
			return
		case s.Pos() == x.usage.calls[at].Pos(): // The call may begin a chain.
			x.add(x.copy(s))
		default:
			x.add(x.copy(x.usage.calls[at].CallExpr))
		}
	}
}
