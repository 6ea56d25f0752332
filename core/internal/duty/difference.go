package duty

import (
	"fmt"
	"reflect"
	"slices"
)

// Difference returns the first field in which two values differ, with both values, or "" if there is none. It reads
// unexported fields, too, and leaves out those that ignored names, as in "Job.stage". The values must have no cycles.
// A nil slice equals an empty slice, and interfaces, maps and functions differ only if just one of them is nil.
func Difference[T any](a, b *T, ignored []string) string {
	return difference(reflect.ValueOf(a), reflect.ValueOf(b), ignored)
}

func difference(a, b reflect.Value, ignored []string) string {
	switch a.Kind() {
	case reflect.Struct:
		for i := range a.NumField() {
			if found := fieldDifference(a, b, i, ignored); found != "" {
				return found
			}
		}
	case reflect.Slice, reflect.Array:
		if a.Len() != b.Len() {
			return fmt.Sprintf(" has %d and %d elements", a.Len(), b.Len())
		}
		for i := range a.Len() {
			if found := difference(a.Index(i), b.Index(i), ignored); found != "" {
				return fmt.Sprintf("[%d]%s", i, found)
			}
		}
	case reflect.Pointer, reflect.Interface, reflect.Map, reflect.Func:
		if a.IsNil() != b.IsNil() {
			return fmt.Sprintf(" is set: %v and %v", !a.IsNil(), !b.IsNil())
		}
		if a.Kind() == reflect.Pointer && !a.IsNil() {
			return difference(a.Elem(), b.Elem(), ignored)
		}
	default:
		if !a.Equal(b) {
			return fmt.Sprintf(" is %v and %v", a, b)
		}
	}
	return ""
}

// fieldDifference compares one field of two structs. It names the field only if the values differ, which is slow.
func fieldDifference(a, b reflect.Value, i int, ignored []string) string {
	found := difference(a.Field(i), b.Field(i), ignored)
	if found == "" {
		return ""
	}
	if name := a.Type().Field(i).Name; !slices.Contains(ignored, a.Type().Name()+"."+name) {
		return "." + name + found
	}
	return ""
}
