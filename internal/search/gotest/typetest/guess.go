package typetest

import (
	"cmp"
	"fmt"
	"go/types"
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
		texts = append(texts, cmp.Or(w.temporaryPath(parameter), w.guessArgument(parameter.Type())))
	}
	return texts
}

// pipe is the source of an expression for a connection whose peer reads everything, and sends nothing.
const pipe = "func() {net}.Conn {\nconn, peer := {net}.Pipe()\ngo {io}.Copy({io}.Discard, peer)\nreturn conn\n}()"

// listener is the source of an expression for a net.Listener to which nobody connects.
const listener = "func() {net}.Listener {\nlistener, err := {net}.Listen(\"tcp\", \"127.0.0.1:0\")" + checkError +
	"\nreturn listener\n}()"

// standardValues has an expression for types of the standard library, with import paths in braces.
var standardValues = map[string]string{
	"time.Duration":           "{time}.Second",
	"time.Time":               "{time}.Now()",
	"context.Context":         "{context}.Background()",
	"io.Writer":               "{io}.Discard",
	"io.Reader":               `{strings}.NewReader("abc")`,
	"io.WriteCloser":          pipe,
	"io.ReadWriteCloser":      pipe,
	"net.Listener":            listener,
	"net.Conn":                pipe,
	"net/http.Handler":        "{net/http}.NotFoundHandler()",
	"net/http.ResponseWriter": "{net/http/httptest}.NewRecorder()",
	"*net/http.Request":       `{net/http/httptest}.NewRequest("GET", "/", nil)`,
	"*log.Logger":             `{log}.New({io}.Discard, "", 0)`,
	"*log/slog.Logger":        "{log/slog}.New({log/slog}.DiscardHandler)",
	"testing.TB":              "t",
	"*testing.T":              "t",
}

var importInBraces = regexp.MustCompile(`{[a-z/]+}\.`)

// standardValue returns a value of a type of the standard library, or "".
func (w *writer) standardValue(t types.Type) string {
	return importInBraces.ReplaceAllStringFunc(standardValues[t.String()],
		func(match string) string { return w.qualified(strings.Trim(match, "{}."), "") })
}

// guessArgument returns a value that functions are likely to accept.
func (w *writer) guessArgument(t types.Type) string {
	if text := w.standardValue(t); text != "" {
		return text
	}
	call, hasConstructor := w.constructorCall(t)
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
	case *types.Slice:
		if _, isStruct := u.Elem().Underlying().(*types.Struct); isStruct {
			return w.name(t) + "{{}}"
		}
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
		if value := w.stubOf(t, u); value != "" {
			return value
		}
	case *types.Signature:
		return w.stubFunction(u)
	}
	if hasConstructor || types.IsInterface(t) {
		return w.noteMissing(t)
	}
	return "nil"
}

// noteMissing notes that no value of a type is known, and returns a placeholder for the value.
func (w *writer) noteMissing(t types.Type) string {
	w.missingType = cmp.Or(w.missingType, shortName(t))
	if w.isDraft {
		return "nil /* EDIT: a value of " + shortName(t) + " */"
	}
	return "nil"
}

// configuration returns a literal of a struct such as Config, or "". It sets the sizes and callbacks, which are often
// required.
func (w *writer) configuration(t types.Type) string {
	named := namedOf(t)
	if fieldsOf(named) == nil || named.Obj().Pkg() != w.types || !strings.HasSuffix(named.Obj().Name(), "Config") {
		return ""
	}
	text := strings.Replace(w.name(t), "*"+w.name(named), "&"+w.name(named), 1) + "{\n"
	for _, field := range fieldsOf(named) {
		_, isFunction := field.Type().Underlying().(*types.Signature)
		if basic, ok := field.Type().(*types.Basic); field.Exported() &&
			(isFunction || ok && basic.Info()&types.IsInteger != 0) {
			text += field.Name() + ": " + w.guessArgument(field.Type()) + ",\n"
		}
	}
	return text + "}"
}

// stubFunction returns a function literal that returns zero values. If its first result is an empty interface, it
// returns a new object instead: such a function is often the factory of a pool, and pools refuse nil.
func (w *writer) stubFunction(s *types.Signature) string {
	if s.Results().Len() > 0 {
		if u, ok := s.Results().At(0).Type().Underlying().(*types.Interface); ok && u.Empty() {
			return w.funcLiteral(s, 0, "made", "made = new(int)")
		}
	}
	return w.funcLiteral(s, 0, "_", "")
}

// funcLiteral returns a function literal with the signature s. The result at index result is called name, so that
// statement can assign to it. All other results are zero values.
func (w *writer) funcLiteral(s *types.Signature, result int, name, statement string) string {
	var parameters []string
	for parameter := range s.Params().Variables() {
		parameters = append(parameters, w.name(parameter.Type()))
	}
	if last := len(parameters) - 1; s.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	text := "func(" + strings.Join(parameters, ", ") + ")"
	if s.Results().Len() == 0 {
		return text + " {}"
	}
	results := slices.Repeat([]string{"_"}, s.Results().Len())
	results[result] = name
	for i := range results {
		results[i] += " " + w.name(s.Results().At(i).Type())
	}
	return text + " (" + strings.Join(results, ", ") + ") { " + strings.TrimPrefix(statement+"; return", "; ") + " }"
}

var (
	folderName = regexp.MustCompile(`(?i)(dir|directory|folder)(path|name)?$`)
	fileName   = regexp.MustCompile(`(?i)(path|file|filename)$`)
)

// temporaryPath returns a new path for a parameter or a field that says where the type keeps its files, or "". A path
// that is copied from a test may not be writable, and would carry files from one run to the next.
func (w *writer) temporaryPath(v *types.Var) string {
	switch {
	case v == nil || v.Type() != types.Typ[types.String] || !w.does(createsFiles):
	case folderName.MatchString(v.Name()):
		return "t.TempDir()"
	case fileName.MatchString(v.Name()):
		return `t.TempDir() + "/a"`
	}
	return ""
}

// maxNesting bounds how deeply constructor calls are nested in a guessed argument.
const maxNesting = 2

// constructorCall returns a call of a constructor for a type of the package, or "". It also reports whether the type
// has any constructor, in which case its zero value is probably invalid.
func (w *writer) constructorCall(t types.Type) (call string, hasConstructor bool) {
	named := namedOf(t)
	if named == nil || named.Obj().Pkg() != w.types {
		return "", false
	}
	all := w.constructorsOf(named.Obj())
	for _, name := range w.implementations(named) {
		if name != w.object {
			all = append(all, w.constructorsOf(name)...)
		}
	}
	for _, f := range all {
		s, inner := f.Signature(), *w
		if w.nesting == maxNesting || !f.Exported() && !w.inPackage || s.TypeParams().Len() > 0 ||
			!types.AssignableTo(s.Results().At(0).Type(), t) {
			continue
		}
		inner.nesting, inner.missingType = w.nesting+1, ""
		switch c, _ := inner.callOf(f, named); {
		case inner.missingType != "":
		case s.Results().Len() == 1:
			return w.objectName(f) + "(" + strings.Join(inner.arguments(s), ", ") + ")", true
		case types.AssignableTo(c.result, t):
			return "func() " + w.name(t) + " " + c.body + "()", true
		}
	}
	return "", len(all) > 0
}

// implementations returns the types of the package that implement a type, if that is an interface with methods.
func (p *Package) implementations(t *types.Named) []*types.TypeName {
	wanted, ok := t.Underlying().(*types.Interface)
	return slices.DeleteFunc(p.typeNames(), func(name *types.TypeName) bool {
		return !ok || wanted.Empty() || !types.Implements(types.NewPointer(name.Type()), wanted)
	})
}
