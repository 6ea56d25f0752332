package ops

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

var (
	errorType    = reflect.TypeFor[error]()
	contextType  = reflect.TypeFor[context.Context]()
	durationType = reflect.TypeFor[time.Duration]()
	timeType     = reflect.TypeFor[time.Time]()
)

// parameters returns the types of the arguments that calls of an operation have. A variadic parameter gets one
// argument, or none if it takes options, which are usually functions or interfaces.
func (c *checker) parameters(o Operation) []reflect.Type {
	types := slices.Collect(o.function.Type().Ins())
	if !o.function.Type().IsVariadic() {
		return types
	}
	last := len(types) - 1
	types[last] = types[last].Elem()
	_, _, ok := c.argument(types[last], 0)
	if !ok || types[last].Kind() == reflect.Func || types[last].Kind() == reflect.Interface {
		return types[:last]
	}
	return types
}

// argument returns a sample value of type t, and its text for reports. choice is a small number that selects among the
// type's sample values. Repetitions of a call add multiples of program.Choices to the choice, so that their arguments
// can differ. ok is false if the type has no sample values.
func (c *checker) argument(t reflect.Type, choice int) (v reflect.Value, text string, ok bool) {
	if value := c.values[t]; value != nil {
		v := value(choice)
		return v, argumentText(v, choice), true
	}
	round, choice := choice/program.Choices, choice%program.Choices
	value := func(x any, text string) (reflect.Value, string, bool) {
		v := reflect.New(t).Elem()
		v.Set(reflect.ValueOf(x).Convert(t))
		return v, text, true
	}
	switch t {
	case contextType:
		return contextArgument(choice)
	case durationType:
		d := program.Durations[choice]
		return value(d, d.String())
	case errorType:
		return value(errors.New("failed"), "err")
	case timeType:
		return value(time.Now().Add(time.Duration(choice)*time.Second), fmt.Sprintf("in %d s", choice))
	}
	switch t.Kind() {
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64, reflect.Uint, reflect.Uint8,
		reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Float32, reflect.Float64:
		n := program.Numbers[choice] + program.Choices*round
		return value(n, fmt.Sprint(n))
	case reflect.String:
		s := program.Strings[choice]
		return value(s, fmt.Sprintf("%q", s))
	case reflect.Bool:
		return value(choice%2 == 0, fmt.Sprint(choice%2 == 0))
	case reflect.Slice:
		return c.sliceArgument(t, choice)
	case reflect.Interface:
		if t.NumMethod() == 0 {
			s := program.Strings[choice]
			return value(s, fmt.Sprintf("%q", s))
		}
	case reflect.Chan:
		channel := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, t.Elem()), program.Capacity)
		v := reflect.New(t).Elem()
		v.Set(channel.Convert(t))
		return v, fmt.Sprintf("make(%v, %d)", t, program.Capacity), true
	case reflect.Func:
		return functionArgument(t, choice)
	}
	return reflect.Value{}, "", false
}

func argumentText(v reflect.Value, choice int) string {
	switch v.Kind() {
	case reflect.Func, reflect.Chan, reflect.Map, reflect.Pointer, reflect.Interface, reflect.UnsafePointer:
		return fmt.Sprintf("%v %d", v.Type(), choice)
	}
	return resultText(v, 2)
}

func contextArgument(choice int) (reflect.Value, string, bool) {
	ctx, text := context.Background(), "ctx"
	switch choice {
	case program.EndedContext:
		cancelled, cancel := context.WithCancel(ctx)
		cancel()
		ctx, text = cancelled, "cancelled ctx"
	case program.EndingContext:
		limited, cancel := context.WithTimeout(ctx, program.ContextTime)
		_ = cancel // the timeout releases the context
		ctx, text = limited, "ctx of 1s"
	}
	v := reflect.New(contextType).Elem()
	v.Set(reflect.ValueOf(ctx))
	return v, text, true
}

func (c *checker) sliceArgument(t reflect.Type, choice int) (reflect.Value, string, bool) {
	if t.Elem().Kind() == reflect.Uint8 {
		v := reflect.New(t).Elem()
		v.SetBytes([]byte(program.Bytes[choice]))
		return v, fmt.Sprintf("[]byte(%q)", v.Bytes()), true
	}
	element, text, ok := c.argument(t.Elem(), choice)
	if !ok {
		return reflect.Value{}, "", false
	}
	v := reflect.MakeSlice(t, 1, 1)
	v.Index(0).Set(element)
	return v, "{" + text + "}", true
}

// functionArgument returns a function of type t that returns zero values. For some choices, the function sleeps before
// it returns.
func functionArgument(t reflect.Type, choice int) (reflect.Value, string, bool) {
	var results []reflect.Value
	for result := range t.Outs() {
		if result != errorType && (result.Kind() == reflect.Interface && result.NumMethod() > 0 ||
			result.Kind() == reflect.Pointer) {
			return reflect.Value{}, "", false // the result would be nil, which the type under test may not expect
		}
		results = append(results, reflect.Zero(result))
	}
	takes := program.CallTimes[choice]
	function := reflect.MakeFunc(t, func([]reflect.Value) []reflect.Value {
		if takes > 0 {
			time.Sleep(takes)
		}
		return results
	})
	if takes > 0 {
		return function, "func that takes " + takes.String(), true
	}
	return function, "func", true
}
