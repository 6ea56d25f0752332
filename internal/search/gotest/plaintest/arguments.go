package plaintest

import (
	"errors"
	"fmt"
	"go/ast"
	"go/types"
	"strings"
	"time"

	"golang.org/x/tools/go/packages"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// errNoArgument reports that a value must come from an earlier call.
var errNoArgument = errors.New("no value can be made of this type")

// expression returns Go code for the argument of type t that package sim/ops generates for a choice, the index of one
// of the type's few values. number is a Go expression to add to a numeric argument, or empty.
func (w *writer) expression(t types.Type, choice int, number string) (string, error) {
	for _, made := range w.generators {
		if types.Identical(made.resultType, t) {
			if number != "" {
				return fmt.Sprintf("%s(%d + %s)", made.name, choice, number), nil
			}
			return fmt.Sprintf("%s(%d)", made.name, choice), nil
		}
	}
	choice %= program.Choices
	switch t.String() {
	case "context.Context":
		return w.context(choice), nil
	case "time.Duration":
		w.imports["time"] = "time"
		return duration(program.Durations[choice]), nil
	case "time.Time":
		w.imports["time"] = "time"
		return fmt.Sprintf("time.Now().Add(%d * time.Second)", choice), nil
	case "error":
		w.imports["errors"] = "errors"
		return `errors.New("failed")`, nil
	}
	switch u := t.Underlying().(type) {
	case *types.Basic:
		return w.basic(t, u, choice, number)
	case *types.Interface:
		if u.NumMethods() == 0 {
			return fmt.Sprintf("%q", program.Strings[choice]), nil
		}
	case *types.Slice:
		if element, ok := u.Elem().Underlying().(*types.Basic); ok && element.Kind() == types.Byte {
			return fmt.Sprintf("%s(%q)", w.typeName(t), program.Bytes[choice]), nil
		}
		element, err := w.expression(u.Elem(), choice, number)
		return fmt.Sprintf("%s{%s}", w.typeName(t), element), err
	case *types.Chan:
		channel := types.NewChan(types.SendRecv, u.Elem())
		return fmt.Sprintf("make(%s, %d)", w.typeName(channel), program.Capacity), nil
	case *types.Signature:
		return w.functionLiteral(u, choice)
	}
	return "", errNoArgument
}

func (w *writer) basic(t types.Type, u *types.Basic, choice int, number string) (string, error) {
	switch {
	case u.Info()&types.IsNumeric != 0 && u.Info()&types.IsComplex == 0 && u.Kind() != types.Uintptr:
		if number != "" {
			return fmt.Sprintf("%s(%d + %s)", w.typeName(t), program.Numbers[choice], number), nil
		}
		return fmt.Sprint(program.Numbers[choice]), nil
	case u.Info()&types.IsString != 0:
		return fmt.Sprintf("%q", program.Strings[choice]), nil
	case u.Info()&types.IsBoolean != 0:
		return fmt.Sprint(choice%2 == 0), nil
	}
	return "", errNoArgument
}

// context returns Go code for a context argument. A context that has ended, or will end, is a variable that the test
// declares before the calls.
func (w *writer) context(choice int) string {
	w.imports["context"] = "context"
	switch choice {
	case program.EndedContext:
		return endedContext
	case program.EndingContext:
		return endingContext
	}
	return "context.Background()"
}

// functionLiteral returns the source of a function that returns zero values, perhaps after a sleep.
func (w *writer) functionLiteral(s *types.Signature, choice int) (string, error) {
	var results []string
	for result := range s.Results().Variables() {
		t := result.Type()
		switch u := t.Underlying().(type) {
		case *types.Interface:
			if u.NumMethods() > 0 && t.String() != "error" {
				return "", errNoArgument
			}
		case *types.Pointer:
			return "", errNoArgument
		}
		results = append(results, "_ "+w.typeName(t))
	}
	var parameters []string
	for parameter := range s.Params().Variables() {
		parameters = append(parameters, w.typeName(parameter.Type()))
	}
	if s.Variadic() {
		last := len(parameters) - 1
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	var body []string
	if takes := program.CallTimes[choice]; takes > 0 {
		w.imports["time"] = "time"
		body = append(body, fmt.Sprintf("time.Sleep(%s)", duration(takes)))
	}
	text := "func(" + strings.Join(parameters, ", ") + ")"
	if len(results) > 0 {
		text += " (" + strings.Join(results, ", ") + ")"
		body = append(body, "return")
	}
	return text + " { " + strings.Join(body, "; ") + " }", nil
}

// duration returns a duration as Go code.
func duration(d time.Duration) string {
	for _, unit := range []struct {
		of   time.Duration
		name string
	}{{time.Second, "time.Second"}, {time.Millisecond, "time.Millisecond"}} {
		if d >= unit.of && d%unit.of == 0 {
			if d == unit.of {
				return unit.name
			}
			return fmt.Sprintf("%d*%s", d/unit.of, unit.name)
		}
	}
	return fmt.Sprintf("time.Duration(%d)", d)
}

// typeName returns a type as the file of the test writes it.
func (w *writer) typeName(t types.Type) string {
	return types.TypeString(t, func(p *types.Package) string {
		if p == w.pkg.Types {
			return ""
		}
		for _, spec := range w.file.Imports {
			if strings.Trim(spec.Path.Value, `"`) == p.Path() && spec.Name != nil {
				return spec.Name.Name
			}
		}
		w.imports[p.Path()] = p.Name()
		return p.Name()
	})
}

// HasArgument reports whether package sim/ops makes arguments of a type.
func HasArgument(t types.Type) bool {
	w := &writer{check: &check{pkg: &packages.Package{}, file: &ast.File{}}, imports: map[string]string{}}
	_, err := w.expression(t, 0, "")
	return err == nil
}
