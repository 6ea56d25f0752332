package ops

import (
	"fmt"
	"reflect"
	"strings"
)

// callState says what became of a call.
type callState uint32

const (
	notMade callState = iota // an earlier call never returned, or there was no value to pass to this call
	running                  // after the end of the run, this means that the call never returned
	returned
	panicked
)

// result is what a call did.
type result struct {
	State callState
	Text  string // what the call returned, or the message of its panic
}

func (r result) String() string {
	switch r.State {
	case notMade:
		return " is not called"
	case running:
		return " never returns"
	case panicked:
		return " panics: " + r.Text
	}
	if r.Text == "" {
		return ""
	}
	return " = " + r.Text
}

const (
	maxMessage  = 200 // characters of an error or a panic
	maxString   = 40  // bytes of a string
	maxElements = 8   // elements of a slice or an array
	resultDepth = 2   // levels of nested structs
)

func clip(text string, limit int) string {
	if len(text) > limit {
		return strings.ToValidUTF8(text[:limit], "") + "..."
	}
	return text
}

// resultText returns a value as text that is the same in every run: it contains no address and no time. depth is the
// number of levels of nested structs that are shown.
func resultText(v reflect.Value, depth int) string {
	t := v.Type()
	switch {
	case t == durationType, t == timeType:
		return t.String()
	case t == errorType && !v.IsNil():
		return "error " + clip(fmt.Sprint(v), maxMessage)
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Func, reflect.Chan, reflect.Map, reflect.UnsafePointer:
		if v.IsNil() {
			return "nil"
		}
		return "a " + t.String()
	case reflect.Interface:
		if v.IsNil() {
			return "nil"
		}
		return resultText(v.Elem(), depth)
	case reflect.Slice, reflect.Array:
		var elements []string
		for i := range min(v.Len(), maxElements) {
			elements = append(elements, resultText(v.Index(i), depth))
		}
		if v.Len() > maxElements {
			elements = append(elements, fmt.Sprintf("... %d in all", v.Len()))
		}
		return "[" + strings.Join(elements, " ") + "]"
	case reflect.Struct:
		if depth == 0 {
			return "{...}"
		}
		var fields []string
		for i := range v.NumField() {
			if t.Field(i).IsExported() { // unexported fields may hold identifiers or addresses, which vary
				fields = append(fields, resultText(v.Field(i), depth-1))
			}
		}
		return "{" + strings.Join(fields, " ") + "}"
	case reflect.String:
		return fmt.Sprintf("%q", clip(v.String(), maxString))
	}
	return fmt.Sprint(v)
}
