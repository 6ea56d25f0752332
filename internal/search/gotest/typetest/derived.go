package typetest

import (
	"fmt"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// deriveName matches the names of methods that usually derive a new value from their receiver.
var deriveName = regexp.MustCompile(`^(With|Named|New|Child|Sub|Tagged)`)

// returnsOwnType reports whether an operation returns another value of its receiver's type, as With of a logger does.
// The role anyTimeRole means that generated programs may call the operation at any time.
func (o operation) returnsOwnType() bool {
	results := o.signature.Results()
	return o.role == anyTimeRole && o.Signature().Recv() != nil && deriveName.MatchString(o.Name()) &&
		results.Len() == 1 && types.Identical(results.At(0).Type(), o.receiver)
}

// derivedConstructor returns a constructor that derives a value from the result of c, as in
// root.With(x).With(x).With(x). Three calls expose an aliasing bug: after three appends a slice has spare capacity,
// which all further derived values share unless they copy the slice.
func (w *writer) derivedConstructor(c constructor) (_ constructor, ok bool) {
	for _, o := range w.operationsOf(c.result, w.methods) {
		var arguments []string
		w.missingType = ""
		for _, t := range parametersOf(o) {
			arguments = append(arguments, w.guessArgument(t))
		}
		hasSize := slices.Contains(arguments, "2") // "2" is the guess for a size, which the parent value may reject.
		if o.returnsOwnType() && !w.returnsReceiver(o.method) && len(arguments) > 0 && w.missingType == "" && !hasSize {
			call := "." + o.Name() + "(" + strings.Join(arguments, ", ") + ")"
			c.body = fmt.Sprintf("{\nroot := func() %s %s()\nreturn root%s\n}",
				w.name(c.result), c.body, strings.Repeat(call, 3))
			return c, true
		}
	}
	return c, false
}

// returnsReceiver reports whether a method just returns its receiver, to allow a chain of calls.
func (p *Package) returnsReceiver(m method) bool {
	return every(p.bodiesOf(m.Func), func(f *ast.FuncDecl) bool {
		if len(f.Body.List) == 0 {
			return false
		}
		last, ok := f.Body.List[len(f.Body.List)-1].(*ast.ReturnStmt)
		if !ok || len(last.Results) != 1 {
			return false
		}
		result := p.rootOf(last.Results[0])
		return result != nil && contains(f.Recv, result.Pos())
	})
}
