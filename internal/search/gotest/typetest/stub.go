package typetest

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// stub is a type that a generated test declares to implement an interface. It has no state, so it is safe for
// concurrent use.
type stub struct{ name, declaration string }

// stubSuffix ends the name of a stub until the name of its test is known. Each stub is then named after its test,
// because the tests of a package share a scope.
const stubSuffix = "ForThisTest"

// maxStubs bounds the stubs of a test, whose methods may return further interfaces.
const maxStubs = 16

// stubOf returns the Go expression for a stub that implements the interface t, whose underlying type is u. It returns
// "" if the test cannot declare the methods, or already has maxStubs stubs.
func (w *writer) stubOf(t types.Type, u *types.Interface) string {
	if known := w.stubs[t.String()]; known != nil {
		return "new(" + known.name + ")"
	}
	isHidden := func(m *types.Func) bool { return !m.Exported() && (m.Pkg() != w.types || !w.inPackage) }
	if len(w.stubs) == maxStubs || slices.ContainsFunc(slices.Collect(u.Methods()), isHidden) {
		return ""
	}
	s := &stub{name: fmt.Sprint("stub", len(w.stubs)+1, stubSuffix)}
	w.stubs[t.String()] = s
	// The field gives the stub a size: pointers to zero-size values may all be equal.
	s.declaration = fmt.Sprintf("\n// %s stands for a %s.\ntype %s struct{ _ int }\n\n", s.name, shortName(t), s.name)
	for m := range u.Methods() {
		s.declaration += fmt.Sprintf("func (*%s) %s%s\n", s.name, m.Name(), w.stubMethod(m))
	}
	return "new(" + s.name + ")"
}

// stubMethod returns the signature and the body of a method of a stub. Its results are zero values, with two
// exceptions. A first result that callers probably use without a nil check is a real object, because the error beside
// it is nil. Read returns io.EOF and Write consumes all bytes, because callers would otherwise retry forever.
func (w *writer) stubMethod(m *types.Func) string {
	s, inner := m.Signature(), *w
	if s.Params().Len() == 1 && s.Params().At(0).Type().String() == "[]byte" && s.Results().Len() == 2 &&
		s.Results().At(0).Type().String() == "int" && endsWithError(s.Results()) {
		if m.Name() == "Read" {
			return "([]byte) (int, error) { return 0, " + w.qualified("io", "EOF") + " }"
		}
		return "(data []byte) (int, error) { return len(data), nil }"
	}
	statement := ""
	if s.Results().Len() > 0 && needsObject(s.Results().At(0).Type()) {
		// Skip a guessed value that uses the test's variable t, which is not in scope in a method.
		if value := inner.guessArgument(s.Results().At(0).Type()); !slices.Contains(wordsOf(value), "t") {
			statement = "first = " + value
		}
	}
	if statement == "" {
		return strings.TrimPrefix(w.funcLiteral(s, 0, "_", ""), "func")
	}
	return strings.TrimPrefix(w.funcLiteral(s, 0, "first", statement), "func")
}

// needsObject reports whether callers probably use a result without a test for nil.
func needsObject(t types.Type) bool {
	switch u := t.Underlying().(type) {
	case *types.Pointer, *types.Signature:
		return true
	case *types.Interface:
		return !u.Empty() && t.String() != "error"
	}
	return false
}

// withStubs adds the declarations of the stubs that a test function uses.
func (w *writer) withStubs(function, test string) string {
	for isNew := true; isNew; {
		isNew = false
		for _, key := range slices.Sorted(maps.Keys(w.stubs)) {
			if s := w.stubs[key]; strings.Contains(function, s.name) && !strings.Contains(function, s.declaration) {
				function, isNew = function+s.declaration, true
			}
		}
	}
	return strings.ReplaceAll(function, stubSuffix, "For"+test)
}
