// Package typetest writes a test that calls Check of package sim/ops for a type.
//
// Write looks at the exported methods of the type, and at those of the values that they return. It chooses a function
// that makes a value, and guesses from their names which methods are called first or last. The test is a beginning: its
// reader knows better which arguments the constructor needs.
//
// The test is in a package of its own, such as pool_test, unless the type is unexported or in a program: then it is in
// the type's package.
package typetest

import (
	"bytes"
	"cmp"
	"fmt"
	"go/format"
	"go/types"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/tools/go/packages"

	"github.com/windtunnel/windtunnel/internal/gotest/plaintest"
)

// Write returns the source of a test file for a type of a package. The name is that of the type, after a package as for
// go list: "./pool.Pool", "example.com/pool.Pool", or "Pool" for the package in the folder.
func Write(folder, name string) ([]byte, error) {
	pattern, typeName := ".", name
	if at := strings.LastIndexByte(name, '.'); at > strings.LastIndexByte(name, '/') && at > 0 {
		pattern, typeName = name[:at], name[at+1:]
	}
	if strings.Contains(typeName, "/") {
		return nil, fmt.Errorf("%s has no type: write it after the package, as in ./pool.Pool", name)
	}
	found, err := packages.Load(&packages.Config{Dir: folder, Mode: packages.NeedName | packages.NeedFiles |
		packages.NeedCompiledGoFiles | packages.NeedImports | packages.NeedTypes | packages.NeedSyntax |
		packages.NeedModule}, pattern)
	if err != nil {
		return nil, err
	}
	if len(found) != 1 {
		return nil, fmt.Errorf("%s is %d packages, must be one", pattern, len(found))
	}
	for _, problem := range found[0].Errors {
		// A shell has created the file already, empty, if the test is written to one of the package.
		if !strings.Contains(problem.Pos+problem.Msg, "_test.go:") {
			problem.Pos = strings.TrimPrefix(problem.Pos, "-") // there is no position
			return nil, fmt.Errorf("%s: %s", pattern, strings.TrimPrefix(problem.Pos+": "+problem.Msg, ": "))
		}
	}
	pkg := found[0].Types
	own := found[0].Module != nil && found[0].Module.Main
	if !own && strings.Contains("/"+pkg.Path()+"/", "/internal/") {
		return nil, fmt.Errorf("package %s is internal to another module: no test of yours can use it", pkg.Path())
	}
	object, ok := pkg.Scope().Lookup(typeName).(*types.TypeName)
	if !ok || !own && !object.Exported() {
		return nil, fmt.Errorf("package %s has no type %s; it has %s", pkg.Path(), typeName, typesOf(pkg, !own))
	}
	named, ok := types.Unalias(object.Type()).(*types.Named)
	if !ok {
		return nil, fmt.Errorf("%s has no methods", typeName)
	}
	w := &writer{
		pkg: pkg, imports: map[string]bool{"testing": true, opsPath: true},
		inside: !object.Exported() || pkg.Name() == "main",
	}
	instance, err := w.instantiate(named)
	if err != nil {
		return nil, err
	}
	return w.file(instance)
}

const opsPath = "github.com/windtunnel/windtunnel/sim/ops"

func typesOf(pkg *types.Package, exported bool) string {
	var names []string
	for _, name := range pkg.Scope().Names() {
		if t, ok := pkg.Scope().Lookup(name).(*types.TypeName); ok && (t.Exported() || !exported) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// writer writes one test.
type writer struct {
	pkg     *types.Package
	imports map[string]bool
	inside  bool // the test is in the package of the type
}

// typeArguments returns the types that are tried for the parameters of a generic type.
func typeArguments() []types.Type {
	return []types.Type{
		types.Typ[types.Int], types.Typ[types.String], types.Typ[types.Float64],
		types.NewSlice(types.Universe.Lookup("byte").Type()),
	}
}

const maxTypeParameters = 4

// instantiate chooses arguments for the parameters of a generic type.
func (w *writer) instantiate(t *types.Named) (*types.Named, error) {
	parameters := t.TypeParams().Len()
	if parameters == 0 {
		return t, nil
	}
	if parameters <= maxTypeParameters {
		if instance := instantiateFrom(t, make([]types.Type, parameters), 0); instance != nil {
			return instance, nil
		}
	}
	name := t.Obj().Name()
	return nil, fmt.Errorf("%s has type parameters for which no argument is known: declare `type My%s = %s[...]`, "+
		"and name that", name, name, name)
}

// instantiateFrom chooses the arguments from a number on. It returns nil if none satisfy the constraints.
func instantiateFrom(t *types.Named, arguments []types.Type, from int) *types.Named {
	if from == len(arguments) {
		instance, err := types.Instantiate(nil, t, arguments, true)
		if err != nil {
			return nil
		}
		named, _ := instance.(*types.Named)
		return named
	}
	for _, argument := range typeArguments() {
		chosen := slices.Clone(arguments)
		chosen[from] = argument
		if instance := instantiateFrom(t, chosen, from+1); instance != nil {
			return instance
		}
	}
	return nil
}

// name returns a type as the test writes it, and notes the packages that it needs.
func (w *writer) name(t types.Type) string {
	return types.TypeString(t, func(p *types.Package) string {
		if w.inside && p == w.pkg {
			return ""
		}
		w.imports[p.Path()] = true
		return p.Name()
	})
}

func (w *writer) file(t *types.Named) ([]byte, error) {
	name := t.Obj().Name()
	operations, signatures := w.operations(t)
	if len(operations) == 0 {
		return nil, fmt.Errorf("%s has no exported methods", name)
	}
	construct, err := w.constructor(t)
	if err != nil {
		return nil, err
	}
	operations = append(operations, w.values(t, signatures)...)
	var body bytes.Buffer
	first, size := utf8.DecodeRuneInString(name)
	fmt.Fprintf(&body, "func Test%c%sOperations(t *testing.T) {\n\tops.Check(t, %s,\n",
		unicode.ToUpper(first), name[size:], construct)
	for _, operation := range operations {
		fmt.Fprintf(&body, "\t\t%s,\n", operation)
	}
	body.WriteString("\t)\n}\n")
	packageName := w.pkg.Name() + "_test"
	if w.inside {
		packageName = w.pkg.Name()
	}
	var standard, others []string
	for path := range w.imports {
		if first, _, _ := strings.Cut(path, "/"); strings.Contains(first, ".") {
			others = append(others, fmt.Sprintf("\t%q\n", path))
		} else {
			standard = append(standard, fmt.Sprintf("\t%q\n", path))
		}
	}
	slices.Sort(standard)
	slices.Sort(others)
	return format.Source(fmt.Appendf(nil, "package %s\n\nimport (\n%s\n%s)\n\n%s",
		packageName, strings.Join(standard, ""), strings.Join(others, ""), body.String()))
}

// isLeftOut reports whether a method says nothing about concurrency, or has a caller that treats it in its own way.
func isLeftOut(method string) bool {
	switch method {
	case "String", "GoString", "Error", "Format", "MarshalJSON", "UnmarshalJSON", "MarshalText", "UnmarshalText":
		return true
	}
	return false
}

// ruleOf returns the function of package sim/ops that a method of this name probably needs, or "".
func ruleOf(method string) string {
	switch method {
	case "Start", "Open":
		return "First"
	case "Close", "Stop", "Shutdown", "Quit", "Destroy":
		return "Last"
	case "Wait":
		return "End"
	}
	return ""
}

// operations returns the methods of a type, and of the types of the package that they return.
func (w *writer) operations(t *types.Named) (operations []string, signatures []*types.Signature) {
	seen := map[string]bool{}
	for queue := []*types.Named{t}; len(queue) > 0; queue = queue[1:] {
		receiver := queue[0]
		if seen[receiver.String()] {
			continue
		}
		seen[receiver.String()] = true
		for _, method := range w.methods(receiver) {
			text := fmt.Sprintf("(%s).%s", w.name(types.NewPointer(receiver)), method.Name())
			if types.IsInterface(receiver) {
				text = fmt.Sprintf("%s.%s", w.name(receiver), method.Name())
			}
			if rule := ruleOf(method.Name()); rule != "" && receiver == t {
				text = fmt.Sprintf("ops.%s(%s)", rule, text)
			}
			operations = append(operations, text)
			signatures = append(signatures, method.Signature())
			for result := range method.Signature().Results().Variables() {
				p, isPointer := types.Unalias(result.Type()).(*types.Pointer)
				if !isPointer {
					continue
				}
				if returned, ok := types.Unalias(p.Elem()).(*types.Named); ok && returned.Obj().Pkg() == w.pkg {
					queue = append(queue, returned)
				}
			}
		}
	}
	return operations, signatures
}

// methods returns the exported methods of a type. If it has none, a test in its package calls the others.
func (w *writer) methods(t *types.Named) (methods []*types.Func) {
	all := append(slices.Collect(t.Methods()), w.promoted(t)...)
	if u, ok := t.Underlying().(*types.Interface); ok {
		all = slices.Collect(u.Methods())
	}
	for _, method := range all {
		if method.Exported() && !isLeftOut(method.Name()) {
			methods = append(methods, method)
		}
	}
	if len(methods) == 0 && w.inside {
		return all
	}
	return methods
}

// promoted returns the methods of embedded fields whose types are in the same package. Those of others, such as Lock of
// a sync.Mutex, are seldom meant for callers.
func (w *writer) promoted(t *types.Named) (methods []*types.Func) {
	for selection := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		method, ok := selection.Obj().(*types.Func)
		if ok && len(selection.Index()) > 1 && method.Pkg() == t.Obj().Pkg() {
			methods = append(methods, method)
		}
	}
	slices.SortFunc(methods, func(a, b *types.Func) int { return cmp.Compare(a.Pos(), b.Pos()) })
	return methods
}

// values returns options with the arguments that package sim/ops cannot make.
func (w *writer) values(t *types.Named, signatures []*types.Signature) (options []string) {
	known := map[string]bool{t.String(): true, types.NewPointer(t).String(): true}
	for _, signature := range signatures {
		for result := range signature.Results().Variables() {
			known[result.Type().String()] = true
		}
	}
	for _, signature := range signatures {
		for i := range signature.Params().Len() {
			parameter := signature.Params().At(i).Type()
			if signature.Variadic() && i == signature.Params().Len()-1 ||
				known[parameter.String()] || plaintest.HasArgument(parameter) {
				continue
			}
			known[parameter.String()] = true
			options = append(options,
				fmt.Sprintf("ops.Arg(func(int) %s { return %s })", w.name(parameter), w.argument(parameter)))
		}
	}
	return options
}
