package wire

import (
	"fmt"
	"reflect"
	"runtime"
	"sync"
	"time"
)

// plainType says how Plain encodes the values of a type. It is derived once, so that a message needs no reflection on
// types.
type plainType struct {
	form   plainForm
	fields []*plainType // of a struct
	elem   *plainType   // of an array, a slice or a pointer; for a map, of a struct with a key and its value
	// entries is the type of a slice of these structs, for a map.
	entries reflect.Type
}

// plainForm is a way to encode a value.
type plainForm uint8

const (
	formOwn plainForm = iota // by the type's Fields method
	formTime
	formStruct
	formArray
	formByteArray
	formPointer
	formMap
	formSlice
	formBytes
	formBool
	formString
	formFloat
	formInt
	formUint
)

// plainTypes has the *plainType of each reflect.Type that Plain has accepted.
var plainTypes sync.Map //simvet:allow a cache of facts about the binary, which are the same in every World

// plainTypeOf is describePlain for the type of a message, with a cache.
func plainTypeOf(t reflect.Type) (*plainType, error) {
	if known, ok := plainTypes.Load(t); ok {
		return known.(*plainType), nil
	}
	p, err := describePlain(t, t.String(), map[reflect.Type]*plainType{})
	if err == nil {
		plainTypes.Store(t, p)
	}
	return p, err
}

func hasFields(t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[Message]())
}

func isByteArray(t reflect.Type) bool {
	return t.Kind() == reflect.Array && t.Elem().Kind() == reflect.Uint8
}

func isTime(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.ConvertibleTo(reflect.TypeFor[time.Time]())
}

// describePlain returns how the values of a type are encoded, or why they cannot be. path names the type's place in the
// message.
func describePlain(t reflect.Type, path string, seen map[reflect.Type]*plainType) (p *plainType, err error) {
	if seen[t] != nil {
		return seen[t], nil
	}
	p = new(plainType)
	seen[t] = p
	switch kind, zero := t.Kind(), reflect.Zero(t); {
	case hasFields(t):
		p.form, err = formOwn, checkPromoted(t, path, seen)
	case isTime(t):
		p.form = formTime
	case kind == reflect.Struct:
		p.form = formStruct
		p.fields, err = describeFields(t, path, seen)
	case kind == reflect.Map:
		p.form, err = formMap, p.describeEntries(t, path, seen)
	case isByteArray(t):
		p.form = formByteArray
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		p.form = formBytes
	case kind == reflect.Array || kind == reflect.Slice || kind == reflect.Pointer:
		p.form = formsByKind[kind]
		p.elem, err = describePlain(t.Elem(), path, seen)
	case kind == reflect.Bool || kind == reflect.String || kind == reflect.Float64:
		p.form = formsByKind[kind]
	case zero.CanInt():
		p.form = formInt
	case zero.CanUint():
		p.form = formUint
	default:
		err = fmt.Errorf("wire: %s has type %v: want a bool, an integer, a float64, a string, a time.Time, or a "+
			"struct, array, slice, map or pointer of these", path, t)
	}
	return p, err
}

var formsByKind = [...]plainForm{
	reflect.Array: formArray, reflect.Slice: formSlice, reflect.Pointer: formPointer,
	reflect.Bool: formBool, reflect.String: formString, reflect.Float64: formFloat,
}

func describeFields(t reflect.Type, path string, seen map[reflect.Type]*plainType) (fields []*plainType, _ error) {
	for field := range t.Fields() {
		if !field.IsExported() {
			return nil, fmt.Errorf("wire: %s.%s is not exported, and would not be sent: export the field, or "+
				"replace %v", path, field.Name, t)
		}
		p, err := describePlain(field.Type, path+"."+field.Name, seen)
		if err != nil {
			return nil, err
		}
		fields = append(fields, p)
	}
	return fields, nil
}

// describeEntries describes a map as a list of structs with a key and a value.
func (p *plainType) describeEntries(t reflect.Type, path string, seen map[reflect.Type]*plainType) error {
	if key := reflect.Zero(t.Key()); !key.CanInt() && !key.CanUint() && key.Kind() != reflect.String &&
		!isByteArray(t.Key()) {
		return fmt.Errorf("wire: %s has keys of type %v: want integers, strings or arrays of bytes", path, t.Key())
	}
	key, _ := describePlain(t.Key(), path, seen) // These types are all valid.
	value, err := describePlain(t.Elem(), path, seen)
	p.elem = &plainType{form: formStruct, fields: []*plainType{key, value}}
	p.entries = reflect.SliceOf(reflect.StructOf([]reflect.StructField{
		{Name: "Key", Type: t.Key()}, {Name: "Value", Type: t.Elem()},
	}))
	return err
}

// checkPromoted returns an error if a type has the Fields method of an embedded field, and data beside that field.
func checkPromoted(t reflect.Type, path string, seen map[reflect.Type]*plainType) error {
	if t.Kind() != reflect.Struct {
		return nil
	}
	for field := range t.Fields() {
		provides := field.Anonymous && (hasFields(field.Type) || field.Type.Implements(reflect.TypeFor[Message]()))
		if !provides || declaresFields(t) || declaresFields(reflect.PointerTo(t)) {
			continue
		}
		for other := range t.Fields() {
			if other.Name != field.Name && other.Type.Size() > 0 {
				return fmt.Errorf("wire: %s.%s would not be sent by the Fields method of the embedded %s: "+
					"name the embedded field, or give %v a Fields method", path, other.Name, field.Name, t)
			}
		}
		if _, err := describePlain(field.Type, path+"."+field.Name, seen); err != nil {
			return err
		}
	}
	return nil
}

// declaresFields reports whether the source declares a Fields method with exactly this receiver. Package reflect cannot
// tell a declared method from a promoted one, but a promoted method is a generated wrapper without a source file.
func declaresFields(receiver reflect.Type) bool {
	method, ok := receiver.MethodByName("Fields")
	if !ok {
		return false
	}
	entry := method.Func.Pointer()
	file, _ := runtime.FuncForPC(entry).FileLine(entry)
	return file != "<autogenerated>"
}
