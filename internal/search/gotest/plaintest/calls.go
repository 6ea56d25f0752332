package plaintest

import (
	"errors"
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"unicode"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// operation is a function that the test passes to ops.Check. A program, which is a generated list of calls, calls these
// functions. This file turns the calls into Go source for a test that does not need package ops.
type operation struct {
	expression ast.Expr
	signature  *types.Signature
	name       string // the name of the variable that holds the function literal
	mustReturn bool   // whether the operation has the rule ops.Returns
}

// argumentFunction is a function that the test passes to ops.Arg. It generates the arguments of one type.
type argumentFunction struct {
	resultType types.Type
	expression ast.Expr
	name       string
}

// call is a call of the program.
type call struct {
	program.Call
	operation   *operation
	arguments   []string
	guard       string     // a variable among the arguments; the call is made only if it is not nil
	results     []string   // the variable for each result; "" for a result that is not needed
	resultForms []textForm // the text form of each result that is compared
}

// operationsOf fills w.operations and w.generators (the argument functions) from the arguments of the call of
// ops.Check.
func (w *writer) operationsOf() error {
	if w.call.Ellipsis.IsValid() {
		return errors.New("the operations are not written in the call of ops.Check")
	}
	w.operations = map[string]*operation{}
	next := 0
	for _, argument := range w.call.Args[2:] {
		if of, function, ok := w.argOption(argument); ok {
			name := fmt.Sprintf("argument%d", len(w.generators)+1)
			w.generators = append(w.generators, argumentFunction{resultType: of, expression: function, name: name})
			continue
		}
		if named, ok := w.pkg.TypesInfo.TypeOf(argument).(*types.Named); ok && named.Obj().Name() == "Setting" {
			continue
		}
		function, mustReturn := w.withoutRules(argument)
		signature, ok := w.pkg.TypesInfo.TypeOf(function).Underlying().(*types.Signature)
		if !ok || next == len(w.Specification.Operations) {
			return errors.New("the operations are not written in the call of ops.Check")
		}
		key := w.Specification.Operations[next]
		next++
		w.operations[key] = &operation{
			expression: function, signature: signature, name: w.uniqueName(lowerFirst(key)), mustReturn: mustReturn,
		}
	}
	return nil
}

// argOption returns the generated type and the function, if argument has the form ops.Arg(function).
func (w *writer) argOption(argument ast.Expr) (types.Type, ast.Expr, bool) {
	option, ok := argument.(*ast.CallExpr)
	if !ok || len(option.Args) != 1 || !w.isOps(option.Fun, "Arg") {
		return nil, nil, false
	}
	signature, ok := w.pkg.TypesInfo.TypeOf(option.Args[0]).Underlying().(*types.Signature)
	if !ok || signature.Results().Len() != 1 {
		return nil, nil, false
	}
	return signature.Results().At(0).Type(), option.Args[0], true
}

// withoutRules unwraps the function from rules such as ops.Once(function) or ops.Named("Put", function). mustReturn
// reports whether one of the rules is ops.Returns.
func (w *writer) withoutRules(e ast.Expr) (_ ast.Expr, mustReturn bool) {
	for {
		rule, ok := e.(*ast.CallExpr)
		if !ok || len(rule.Args) == 0 || !w.isRule(rule.Fun) {
			return e, mustReturn
		}
		e, mustReturn = rule.Args[len(rule.Args)-1], mustReturn || w.isOps(rule.Fun, "Returns")
	}
}

func (w *writer) isRule(function ast.Expr) bool {
	for _, name := range []string{"Once", "First", "Last", "Finally", "End", "Returns", "Named"} {
		if w.isOps(function, name) {
			return true
		}
	}
	return false
}

// value is a result that a later call may have as an argument.
type value struct {
	of     types.Type
	call   *call
	result int
}

// resolve finds the arguments of the calls that one goroutine makes. owned are the results of earlier calls that are
// still available as arguments. It returns the results that are available afterwards.
func (w *writer) resolve(calls []*call, owned []value) ([]value, error) {
	for _, c := range calls {
		o := c.operation
		number := ""
		// The generated source repeats the call in a loop with the counter n. Each repetition adds program.Choices (the
		// number of argument values of each type) to the numeric arguments, so that it uses new values.
		if c.Repeat > 1 {
			number = fmt.Sprintf("%d*n", program.Choices)
		}
		for i, t := range w.parameters(o.signature) {
			if w.isSubject(o.signature, t) {
				c.arguments = append(c.arguments, w.subjectName)
				continue
			}
			choice := 0
			if i < len(c.Choices) {
				choice = c.Choices[i]
			}
			text, err := w.expression(t, choice, number)
			if errors.Is(err, errNoArgument) {
				text, owned, err = w.take(t, owned)
				if isNilable(t) {
					c.guard = text
				}
			}
			if err != nil {
				return nil, fmt.Errorf("%s: %w", c.Operation, err)
			}
			c.arguments = append(c.arguments, text)
		}
		c.results = make([]string, o.signature.Results().Len())
		for i := range c.results {
			t := o.signature.Results().At(i).Type()
			if _, err := w.expression(t, 0, ""); errors.Is(err, errNoArgument) {
				owned = append(owned, value{t, c, i})
			}
		}
	}
	return owned, nil
}

// take removes the latest value of a type from owned, and returns a variable name for it.
func (w *writer) take(t types.Type, owned []value) (string, []value, error) {
	for i := len(owned) - 1; i >= 0; i-- {
		v := owned[i]
		if !types.Identical(v.of, t) {
			continue
		}
		if v.call.results[v.result] == "" {
			v.call.results[v.result] = w.uniqueName(variableName(t))
		}
		return v.call.results[v.result], append(owned[:i:i], owned[i+1:]...), nil
	}
	return "", owned, fmt.Errorf("no earlier call returns its %v", t)
}

// parameters returns the types of the arguments that package sim/ops passes. A variadic parameter gets one argument, or
// none if its elements are functions or interfaces, such as options, or cannot be generated.
func (w *writer) parameters(s *types.Signature) []types.Type {
	var all []types.Type
	for parameter := range s.Params().Variables() {
		all = append(all, parameter.Type())
	}
	if !s.Variadic() {
		return all
	}
	last := len(all) - 1
	element := all[last].(*types.Slice).Elem()
	_, isFunction := element.Underlying().(*types.Signature)
	if _, err := w.expression(element, 0, ""); err != nil || isFunction || types.IsInterface(element) {
		return all[:last]
	}
	all[last] = element
	return all
}

// isSubject reports whether package sim/ops passes the value under test for a parameter of an operation.
func (w *writer) isSubject(operation *types.Signature, t types.Type) bool {
	isGenerated := func(t types.Type) bool {
		return !types.Identical(t, w.subject) && (t.String() == "context.Context" || t.String() == "error")
	}
	return w.fits(t) && (!isGenerated(t) ||
		!slices.ContainsFunc(w.parameters(operation), func(p types.Type) bool { return w.fits(p) && !isGenerated(p) }))
}

// fits reports whether the value under test can be passed as an argument of type t.
func (w *writer) fits(t types.Type) bool {
	if types.Identical(t, w.subject) {
		return true
	}
	wanted, ok := t.Underlying().(*types.Interface)
	if !ok || wanted.NumMethods() == 0 || !types.Implements(w.subject, wanted) {
		return false
	}
	for _, made := range w.generators {
		if types.Identical(made.resultType, t) {
			return false
		}
	}
	return true
}

// callText returns the call itself: pool.Put(1).
func (w *writer) callText(c *call) string {
	function := c.operation.expression
	for {
		inner, ok := function.(*ast.ParenExpr)
		if !ok {
			break
		}
		function = inner.X
	}
	if method, ok := function.(*ast.SelectorExpr); ok {
		if selection := w.pkg.TypesInfo.Selections[method]; selection != nil && selection.Kind() == types.MethodExpr {
			return fmt.Sprintf("%s.%s(%s)", c.arguments[0], method.Sel.Name, strings.Join(c.arguments[1:], ", "))
		}
	}
	if _, literal := function.(*ast.FuncLit); literal {
		return fmt.Sprintf("%s(%s)", c.operation.name, strings.Join(c.arguments, ", "))
	}
	return fmt.Sprintf("%s(%s)", w.textOf(function), strings.Join(c.arguments, ", "))
}

func isNilable(t types.Type) bool {
	switch t.Underlying().(type) {
	case *types.Pointer, *types.Interface, *types.Map, *types.Chan, *types.Signature, *types.Slice:
		return true
	}
	return false
}

// variableName returns a name for a value of a type: "resource" for *Resource.
func variableName(t types.Type) string {
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	if named, ok := t.(*types.Named); ok && t.String() != "error" {
		return lowerFirst(named.Obj().Name())
	}
	if t.String() == "error" {
		return "err"
	}
	return "value"
}

func lowerFirst(name string) string {
	runes := []rune(name)
	upper := 0
	for upper < len(runes) && unicode.IsUpper(runes[upper]) {
		upper++
	}
	if upper > 1 && upper < len(runes) {
		upper-- // HTTPServer is httpServer
	}
	for i := range upper {
		runes[i] = unicode.ToLower(runes[i])
	}
	return string(runes)
}
