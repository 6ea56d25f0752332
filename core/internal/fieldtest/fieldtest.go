// Package fieldtest makes values for tests that must not overlook a field, including fields that are added later.
//
// A test encodes, merges or copies the value of [Full], and compares the result with it. A field that the code under
// test forgets is then zero, and the comparison fails. The values are not valid in any other respect: sums do not add
// up, and enumerations have unknown values unless the test gives an example.
//
//simvet:outside only tests use it
package fieldtest

import (
	"fmt"
	"reflect"
)

// Full returns a T in which no field is zero, exported or not, and in which numbers and strings differ from each other.
// Each slice has one element; interfaces, maps and functions stay nil. A field with the type of an example gets that
// example instead, which is necessary for types with invariants and for recursive types.
func Full[T any](examples ...any) *T {
	f := filler{examples: map[reflect.Type]reflect.Value{}}
	for _, example := range examples {
		f.examples[reflect.TypeOf(example)] = reflect.ValueOf(example)
	}
	value := new(T)
	f.fill(reflect.ValueOf(value).Elem())
	return value
}

type filler struct {
	examples map[reflect.Type]reflect.Value
	count    int
}

func (f *filler) fill(v reflect.Value) {
	if example, ok := f.examples[v.Type()]; ok {
		v.Set(example)
		return
	}
	f.count++
	number := f.count%100 + 1 // small enough for every integer type
	switch kind := v.Kind(); {
	case v.CanInt():
		v.SetInt(int64(number))
	case v.CanUint():
		v.SetUint(uint64(number))
	case kind == reflect.Bool:
		v.SetBool(true)
	case kind == reflect.String:
		v.SetString(fmt.Sprint("text ", f.count))
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem())
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		f.fill(v.Index(0))
	case kind == reflect.Array:
		for i := range v.Len() {
			f.fill(v.Index(i))
		}
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			f.fill(reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem())
		}
	}
}
