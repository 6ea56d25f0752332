package wire

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"
)

// Plain returns *v as a Message that needs no Fields method:
//
//	b := wire.Marshal(wire.Plain(&state))
//	err := wire.Unmarshal(b, wire.Plain(&state))
//
// T may consist of bools, integers, float64s, strings, slices, pointers, maps whose keys are integers or strings,
// structs whose fields are all exported, and types with a Fields method, which is then used. Plain panics for any
// other type, and names the field. Empty slices and maps are decoded as nil.
//
// The fields of a struct are numbered from 1 in the order of their declaration, so a new version of a message must
// add its fields at the end. Plain uses reflection, and is slower than a Fields method.
func Plain[T any](v *T) Message {
	value := reflect.ValueOf(v).Elem()
	if _, known := plainTypes.Load(value.Type()); !known {
		if err := checkPlain(value.Type(), value.Type().String(), map[reflect.Type]bool{}); err != nil {
			panic(err)
		}
		plainTypes.Store(value.Type(), true)
	}
	return messageOf(value)
}

// plainTypes has the types that checkPlain has accepted.
var plainTypes sync.Map //simvet:allow a cache of facts about the binary, which are the same in every World

func hasFields(t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[Message]())
}

// checkPlain returns why values of a type cannot be encoded. path names the type's place in the message.
func checkPlain(t reflect.Type, path string, seen map[reflect.Type]bool) error {
	if seen[t] || hasFields(t) {
		return nil
	}
	seen[t] = true
	switch zero := reflect.Zero(t); t.Kind() {
	case reflect.Bool, reflect.Float64, reflect.String:
		return nil
	case reflect.Pointer, reflect.Slice:
		return checkPlain(t.Elem(), path, seen)
	case reflect.Map:
		if key := reflect.Zero(t.Key()); !key.CanInt() && !key.CanUint() && key.Kind() != reflect.String {
			return fmt.Errorf("wire: %s has keys of type %v: want integers or strings", path, t.Key())
		}
		return checkPlain(t.Elem(), path, seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if !field.IsExported() {
				return fmt.Errorf("wire: %s.%s is not exported, and would not be sent: export the field, or replace %v",
					path, field.Name, t)
			}
			if err := checkPlain(field.Type, path+"."+field.Name, seen); err != nil {
				return err
			}
		}
		return nil
	default:
		if zero.CanInt() || zero.CanUint() {
			return nil
		}
	}
	return fmt.Errorf("wire: %s has type %v: want a bool, an integer, a float64, a string, or a struct, slice, map "+
		"or pointer of these", path, t)
}

// messageOf returns an addressable value as a message. A value that is no struct is the message's only field.
func messageOf(v reflect.Value) Message {
	switch {
	case hasFields(v.Type()):
		return v.Addr().Interface().(Message)
	case v.Kind() != reflect.Struct:
		return plainFields{v}
	}
	fields := make(plainFields, v.NumField())
	for i := range fields {
		fields[i] = v.Field(i)
	}
	return fields
}

// plainFields is a message of addressable values, whose types checkPlain has accepted.
type plainFields []reflect.Value

// Fields implements Message.
func (fields plainFields) Fields(c *Coder) {
	for i, v := range fields {
		switch n := i + 1; {
		case v.Kind() == reflect.Struct || hasFields(v.Type()):
			Nested(c, n, messageOf(v))
		case v.Kind() == reflect.Pointer:
			c.plainPointer(n, v)
		case v.Kind() == reflect.Map:
			c.plainMap(n, v)
		case v.Kind() == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
			c.plainSlice(n, v)
		default:
			c.plainScalar(n, v)
		}
	}
}

// plainScalar visits a bool, a number, a string or bytes.
func (c *Coder) plainScalar(n int, v reflect.Value) {
	switch {
	case v.Kind() == reflect.Bool:
		visitCopy(c, n, v.Bool(), c.Bool, v.SetBool)
	case v.Kind() == reflect.String:
		visitCopy(c, n, v.String(), c.String, v.SetString)
	case v.Kind() == reflect.Slice:
		visitCopy(c, n, v.Bytes(), c.Bytes, v.SetBytes)
	case v.CanFloat():
		visitCopy(c, n, v.Float(), c.Float64, v.SetFloat)
	case v.CanInt():
		if v.OverflowInt(visitCopy(c, n, v.Int(), c.Int64, v.SetInt)) {
			c.Fail("too large for its type")
		}
	default:
		if v.OverflowUint(visitCopy(c, n, v.Uint(), c.Uint64, v.SetUint)) {
			c.Fail("too large for its type")
		}
	}
}

// visitCopy visits the copy of a value, and returns it. It sets the original only while decoding: other tasks may read
// a message that is being encoded.
func visitCopy[T any](c *Coder, n int, value T, visit func(int, *T), set func(T)) T {
	visit(n, &value)
	if c.decoding {
		set(value)
	}
	return value
}

// plainPointer visits a pointer as a list of at most one element.
func (c *Coder) plainPointer(n int, v reflect.Value) {
	if !c.decoding {
		c.visit(n)
		if !v.IsNil() {
			c.putElement(n, messageOf(v.Elem()))
		}
		return
	}
	v.SetZero()
	for body, ok := c.first(n); ok; body, ok = c.another(n) {
		if !v.IsNil() {
			c.Fail("repeated")
			return
		}
		v.Set(reflect.New(v.Type().Elem()))
		c.decode(n, messageOf(v.Elem()), body)
	}
}

// plainSlice visits a slice as a list of messages.
func (c *Coder) plainSlice(n int, v reflect.Value) {
	if !c.decoding {
		c.visit(n)
		for i := range v.Len() {
			c.putElement(n, messageOf(v.Index(i)))
		}
		return
	}
	v.SetZero()
	for body, ok := c.first(n); ok; body, ok = c.another(n) {
		v.Grow(1)
		v.SetLen(v.Len() + 1)
		c.decode(n, messageOf(v.Index(v.Len()-1)), body)
	}
}

// plainMap visits a map as a list of its keys and values, sorted by key.
func (c *Coder) plainMap(n int, v reflect.Value) {
	key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
	if !c.decoding {
		c.visit(n)
		keys := v.MapKeys() //simvet:allow the next line sorts them
		slices.SortFunc(keys, compareKeys)
		for _, k := range keys {
			key.Set(k)
			value.Set(v.MapIndex(k))
			c.putElement(n, plainFields{key, value})
		}
		return
	}
	v.SetZero()
	previous := reflect.New(key.Type()).Elem()
	for body, ok := c.first(n); ok; body, ok = c.another(n) {
		value.SetZero()
		c.decode(n, plainFields{key, value}, body)
		if v.IsNil() {
			v.Set(reflect.MakeMap(v.Type()))
		} else if compareKeys(previous, key) >= 0 {
			c.Fail("a key is repeated, or out of order")
		}
		v.SetMapIndex(key, value)
		previous.Set(key)
	}
}

func compareKeys(a, b reflect.Value) int {
	switch {
	case a.CanInt():
		return cmp.Compare(a.Int(), b.Int())
	case a.CanUint():
		return cmp.Compare(a.Uint(), b.Uint())
	}
	return cmp.Compare(a.String(), b.String())
}

// putElement writes an element of list n.
func (c *Coder) putElement(n int, m Message) {
	start := c.begin(n)
	c.encode(m)
	c.end(start)
}
