package typetest

import (
	"cmp"
	"fmt"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
)

// arguments guesses the arguments of a call.
func (w *writer) arguments(signature *types.Signature) (texts []string) {
	for i := range signature.Params().Len() {
		if signature.Variadic() && i == signature.Params().Len()-1 {
			break
		}
		parameter := signature.Params().At(i)
		texts = append(texts, cmp.Or(w.temporaryPath(parameter), w.argument(parameter.Type())))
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
		{"io.Reader", "strings", `strings.NewReader("abc")`},
		{"*log/slog.Logger", "log/slog", "slog.New(slog.DiscardHandler)"},
		{"testing.TB", "testing", "t"},
		{"*testing.T", "testing", "t"},
	} {
		if t.String() == known.of {
			w.imports[known.path] = path.Base(known.path)
			return known.value
		}
	}
	call, hasConstructor := w.constructed(t)
	if text := cmp.Or(call, w.configuration(t)); text != "" {
		return text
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
		if !hasConstructor {
			return "new(" + w.name(u.Elem()) + ")"
		}
	case *types.Interface:
		if u.Empty() {
			return `"a"`
		}
	case *types.Signature:
		return w.function(u)
	}
	w.hasNil = w.hasNil || hasConstructor || types.IsInterface(t)
	return "nil"
}

// configuration returns a struct such as Config with its sizes and callbacks, which are often required, or "".
func (w *writer) configuration(t types.Type) string {
	named := namedOf(t)
	if named == nil || named.Obj().Pkg() != w.types || !strings.HasSuffix(named.Obj().Name(), "Config") {
		return ""
	}
	u, ok := named.Underlying().(*types.Struct)
	if !ok {
		return ""
	}
	text := strings.Replace(w.name(t), "*"+w.name(named), "&"+w.name(named), 1) + "{\n"
	for field := range u.Fields() {
		_, isFunction := field.Type().Underlying().(*types.Signature)
		if basic, ok := field.Type().(*types.Basic); field.Exported() &&
			(isFunction || ok && basic.Info()&types.IsInteger != 0) {
			text += field.Name() + ": " + w.argument(field.Type()) + ",\n"
		}
	}
	return text + "}"
}

// function returns a function literal that returns zero values. A factory returns a new object, as pools refuse nil.
func (w *writer) function(s *types.Signature) string {
	var parameters, results []string
	for parameter := range s.Params().Variables() {
		parameters = append(parameters, w.name(parameter.Type()))
	}
	if last := len(parameters) - 1; s.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	body := "return"
	for result := range s.Results().Variables() {
		name := "_"
		if u, ok := result.Type().Underlying().(*types.Interface); ok && u.Empty() && len(results) == 0 {
			name, body = "made", "made = new(int); return"
		}
		results = append(results, name+" "+w.name(result.Type()))
	}
	text := "func(" + strings.Join(parameters, ", ") + ")"
	if len(results) == 0 {
		return text + " {}"
	}
	return text + " (" + strings.Join(results, ", ") + ") { " + body + " }"
}

var (
	folderName = regexp.MustCompile(`(?i)(dir|directory|folder)(path|name)?$`)
	fileName   = regexp.MustCompile(`(?i)(path|file|filename)$`)
)

// temporaryPath returns a new path for a parameter or a field that says where the type keeps its files, or "". The path
// of a test may not be writable, and would carry files from one run to the next.
func (w *writer) temporaryPath(v *types.Var) string {
	switch {
	case v == nil || v.Type() != types.Typ[types.String] || !w.does(stores):
	case folderName.MatchString(v.Name()):
		return "t.TempDir()"
	case fileName.MatchString(v.Name()):
		return `t.TempDir() + "/a"`
	}
	return ""
}

// constructed returns a call of a function that returns a type of the package, or "". It reports whether the type has a
// constructor at all, so that its zero value is probably invalid.
func (w *writer) constructed(t types.Type) (call string, hasConstructor bool) {
	named := namedOf(t)
	if named == nil || named.Obj().Pkg() != w.types {
		return "", false
	}
	all := w.constructorsOf(named.Obj())
	for _, f := range all {
		s := f.Signature()
		isSimple := !slices.ContainsFunc(slices.Collect(s.Params().Variables()), func(v *types.Var) bool {
			return namedOf(v.Type()) != nil && namedOf(v.Type()).Obj().Pkg() == w.types
		})
		if isSimple && f.Exported() && s.Results().Len() == 1 && types.Identical(s.Results().At(0).Type(), t) {
			return w.objectName(f) + "(" + strings.Join(w.arguments(s), ", ") + ")", true
		}
	}
	return "", len(all) > 0
}
