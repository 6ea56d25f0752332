package typetest

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// packageName takes the place of a type's name in the test of a package's functions. It is a keyword, so no type has
// that name.
const packageName = "package"

func (s *subject) isPackage() bool { return s.object.Name() == packageName }

// packageSubject returns a subject (a type that gets a generated test) that has some functions of a package as its
// methods: functions that use a package-level mutex, functions that use a variable which these locking functions
// assign, and constructors that assign to a package-level variable.
func packageSubject(p *Package, u *usage) *subject {
	s := &subject{Package: p, usage: u, object: types.NewTypeName(token.NoPos, p.types, packageName, nil)}
	s.named = types.NewNamed(s.object, types.NewStruct(nil, nil), nil)
	isLocking := func(m method) bool { return slices.ContainsFunc(slices.Collect(maps.Keys(m.uses)), isMutex) }
	all, state := s.exportedFunctions(), fields{}
	for _, m := range all {
		if isLocking(m) {
			maps.Copy(state, m.assigns)
		}
	}
	for _, m := range all {
		// A function's role says when a generated test may call it: never if it ends the process (fatal), and only
		// during the setup if it is configuring.
		switch {
		case m.isConstructor() && len(m.assigns) > 0 && !restrictsUse(m.doc):
		case !isLocking(m) && !m.uses.intersects(state):
			continue
		case m.isFatal():
			m.role = fatal
		case !isLocking(m) && (m.isRestricted() || len(m.assigns) > 0),
			m.isRestricted() && m.does(locks) != m.does(unlocks):
			m.role = configuring
		case restrictsUse(m.doc):
			m.misuseReason = account.Restricted
		}
		// The package-level variables that a function uses and assigns take the place of a method's fields.
		m.touches, m.writes = m.uses, m.assigns
		s.methods = append(s.methods, m)
	}
	return s
}

// isConstructor reports whether a function returns a new value. Callers expect that they need no lock for that.
func (m method) isConstructor() bool {
	return m.Func != nil && m.Signature().Recv() == nil && strings.HasPrefix(m.Name(), "New") &&
		!strings.Contains(m.Name(), "Global") && !strings.Contains(m.Name(), "Regist")
}

// isMutex reports whether a variable is a mutex, or an anonymous struct that contains a mutex.
func isMutex(v *types.Var) bool {
	if s, ok := v.Type().(*types.Struct); ok {
		return slices.ContainsFunc(slices.Collect(s.Fields()), isMutex)
	}
	named := namedOf(v.Type())
	return named != nil && isSyncPackage(named.Obj().Pkg()) && strings.HasSuffix(named.Obj().Name(), "Mutex")
}

// exportedFunctions returns the exported functions that are not generic. It does not set their roles, which say when a
// test may call them.
func (s *subject) exportedFunctions() (all []method) {
	for _, declaration := range s.functions {
		f, _ := s.info.Defs[declaration.Name].(*types.Func)
		if declaration.Recv != nil || !f.Exported() || s.isInTest(f.Pos()) || f.Signature().TypeParams().Len() > 0 {
			continue
		}
		tested := slices.DeleteFunc(slices.Clone(s.usage.functionCalls), func(c testCall) bool { return c.method != f })
		all = append(all, method{Func: f, effects: s.effectsOf(declaration), doc: s.docOf(f), inTests: tested})
	}
	return all
}

// functionsOn returns the functions that are methods in all but syntax: their first parameter is a pointer to the type
// under test, and they use its fields.
func (s *subject) functionsOn(receiver types.Type) (operations []operation) {
	own := fields{}
	for _, field := range fieldsOf(s.named) {
		own[field] = true
	}
	for _, m := range s.exportedFunctions() {
		parameters := slices.Collect(m.Signature().Params().Variables())
		if len(parameters) == 0 || !types.Identical(parameters[0].Type(), receiver) ||
			!s.directEffects(s.declarations[m.Func]).touches.intersects(own) || s.roleOf(m, s.methods) != anyTimeRole {
			continue
		}
		s.completeRole(&m, s.methods)
		for i, c := range m.inTests {
			m.inTests[i].CallExpr = &ast.CallExpr{Fun: c.Fun, Args: c.Args[min(1, len(c.Args)):], Ellipsis: c.Ellipsis}
		}
		operations = append(operations, operation{m, receiver, types.NewSignatureType(nil, nil, nil,
			types.NewTuple(parameters[1:]...), m.Signature().Results(), m.Signature().Variadic())})
	}
	return operations
}
