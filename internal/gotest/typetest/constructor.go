package typetest

import (
	"fmt"
	"go/types"
	"strings"
)

// constructor returns a function literal that makes a value of a type: a pointer, or an interface.
func (w *writer) constructor(t *types.Named) (string, error) {
	best, text := 0, ""
	for _, name := range w.pkg.Scope().Names() {
		function, ok := w.pkg.Scope().Lookup(name).(*types.Func)
		if !ok || !function.Exported() && !w.inside {
			continue
		}
		rank := 1
		switch lower := strings.ToLower(name); {
		case lower == "new"+strings.ToLower(t.Obj().Name()):
			rank = 4
		case lower == "new":
			rank = 3
		case strings.HasPrefix(lower, "new"):
			rank = 2
		}
		if rank <= best {
			continue
		}
		if literal, ok := w.literal(function, t); ok {
			best, text = rank, literal
		}
	}
	switch {
	case best > 0:
		return text, nil
	case types.IsInterface(t):
		return "", fmt.Errorf("%s is an interface, and no function of its package returns one; name a type that "+
			"implements it: %s", t.Obj().Name(), w.implementing(t))
	}
	return fmt.Sprintf("func() *%s { return new(%s) }", w.name(t), w.name(t)), nil
}

// implementing lists the types of the package that implement an interface.
func (w *writer) implementing(t *types.Named) string {
	wanted, _ := t.Underlying().(*types.Interface)
	var names []string
	for _, name := range w.pkg.Scope().Names() {
		object, ok := w.pkg.Scope().Lookup(name).(*types.TypeName)
		if ok && !types.IsInterface(object.Type()) && types.Implements(types.NewPointer(object.Type()), wanted) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return "this package has none"
	}
	return strings.Join(names, ", ")
}

// literal returns a function that calls a constructor, and returns a pointer to the type or the interface.
func (w *writer) literal(function *types.Func, t *types.Named) (text string, ok bool) {
	signature, name := w.instance(function, t)
	if signature == nil || signature.Results().Len() == 0 {
		return "", false
	}
	results := signature.Results()
	isValue := types.Identical(results.At(0).Type(), t)
	if !isValue && !types.Identical(results.At(0).Type(), types.NewPointer(t)) {
		return "", false
	}
	subject, value := "*"+w.name(t), "value"
	switch {
	case isValue && types.IsInterface(t):
		subject = w.name(t)
	case isValue:
		value = "&value"
	}
	call := fmt.Sprintf("%s(%s)", name, strings.Join(w.arguments(signature), ", "))
	if results.Len() == 1 && value == "value" {
		return fmt.Sprintf("func() %s { return %s }", subject, call), true
	}
	variables, check := "value"+strings.Repeat(", _", results.Len()-1), ""
	if last := results.Len() - 1; last > 0 && results.At(last).Type().String() == "error" {
		variables = strings.TrimSuffix(variables, "_") + "err"
		check = "if err != nil {\nt.Fatal(err)\n}\n"
	}
	return fmt.Sprintf("func() %s {\n%s := %s\n%sreturn %s\n}", subject, variables, call, check, value), true
}

// instance returns the signature and the name of a function. One with type parameters has those of the type, or there
// is no signature.
func (w *writer) instance(function *types.Func, t *types.Named) (*types.Signature, string) {
	name := function.Name()
	if !w.inside {
		name = w.pkg.Name() + "." + name
	}
	signature := function.Signature()
	if signature.TypeParams().Len() == 0 {
		return signature, name
	}
	var arguments []types.Type
	var texts []string
	for argument := range t.TypeArgs().Types() {
		arguments = append(arguments, argument)
		texts = append(texts, w.name(argument))
	}
	if signature.TypeParams().Len() != len(arguments) {
		return nil, ""
	}
	instance, err := types.Instantiate(nil, signature, arguments, true)
	if err != nil {
		return nil, ""
	}
	signature, _ = instance.(*types.Signature)
	return signature, name + "[" + strings.Join(texts, ", ") + "]"
}

func (w *writer) arguments(signature *types.Signature) (texts []string) {
	for i := range signature.Params().Len() {
		if signature.Variadic() && i == signature.Params().Len()-1 {
			break
		}
		texts = append(texts, w.argument(signature.Params().At(i).Type()))
	}
	return texts
}

// argument returns a value that functions are likely to accept.
func (w *writer) argument(t types.Type) string {
	for _, known := range []struct{ of, path, value string }{
		{"time.Duration", "time", "time.Minute"},
		{"time.Time", "time", "time.Now()"},
		{"context.Context", "context", "context.Background()"},
		{"io.Writer", "io", "io.Discard"},
		{"*log/slog.Logger", "log/slog", "slog.New(slog.DiscardHandler)"},
		{"testing.TB", "testing", "t"},
		{"*testing.T", "testing", "t"},
	} {
		if t.String() == known.of {
			w.imports[known.path] = true
			return known.value
		}
	}
	switch u := t.Underlying().(type) {
	case *types.Basic:
		switch {
		case u.Info()&types.IsNumeric != 0:
			return "2"
		case u.Info()&types.IsString != 0:
			return `"a"`
		case u.Info()&types.IsBoolean != 0:
			return "false"
		}
	case *types.Struct, *types.Array, *types.Map:
		return w.name(t) + "{}"
	case *types.Chan:
		return fmt.Sprintf("make(%s, 100)", w.name(types.NewChan(types.SendRecv, u.Elem())))
	case *types.Pointer:
		return "new(" + w.name(u.Elem()) + ")"
	case *types.Signature:
		return w.function(u)
	}
	return "nil"
}

// function returns a function literal that returns zero values.
func (w *writer) function(s *types.Signature) string {
	var parameters, results []string
	for parameter := range s.Params().Variables() {
		parameters = append(parameters, w.name(parameter.Type()))
	}
	if last := len(parameters) - 1; s.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	for result := range s.Results().Variables() {
		results = append(results, "_ "+w.name(result.Type()))
	}
	text := "func(" + strings.Join(parameters, ", ") + ")"
	if len(results) == 0 {
		return text + " {}"
	}
	return text + " (" + strings.Join(results, ", ") + ") { return }"
}
