package wire

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"
)

// Plain returns *v as a Message that needs no Fields method:
//
//	b := wire.Marshal(wire.Plain(&state))
//	err := wire.UnmarshalStored(b, wire.Plain(&state))
//
// T may consist of bools, integers, float64s, strings, time.Time, arrays, slices, pointers, maps whose keys are
// integers, strings or arrays of bytes, structs whose fields are all exported, and types with a Fields method, which is
// then used. Plain panics for any other type, and names the field. It also panics for a struct that only inherits
// Fields from an embedded type and has other fields, which that method would omit. Empty slices and maps are decoded as
// nil, and times in UTC.
//
// The fields of a struct are numbered from 1 in the order of their declaration, so a new version of a message must
// add its fields at the end; [Compatible] checks that. Plain uses reflection, and is slower than a Fields method.
func Plain[T any](v *T) Message {
	value := reflect.ValueOf(v).Elem()
	p, err := plainTypeOf(value.Type())
	if err != nil {
		panic(err)
	}
	return (&plainValue{p, value}).message()
}

// plainValue is an addressable value with its encoding.
type plainValue struct {
	*plainType
	value reflect.Value
}

// message returns the value as a message, which refers to v.
func (v *plainValue) message() Message {
	switch v.form {
	case formOwn:
		return v.value.Addr().Interface().(Message)
	case formTime:
		return (*plainTime)(v.value.Addr().UnsafePointer())
	default:
		return plainFields{v}
	}
}

// inner returns a part of a message as a message, without an allocation. The result is valid until the next call.
func (c *Coder) inner(p *plainType, v reflect.Value) Message {
	c.plain = plainValue{p, v}
	return c.plain.message()
}

// plainFields is a message of the fields of a struct, or of the elements of an array. Any other value is the message's
// only field.
type plainFields struct{ of *plainValue }

// Fields implements Message.
func (f plainFields) Fields(c *Coder) {
	switch p, v := f.of.plainType, f.of.value; p.form {
	case formStruct:
		for i, field := range p.fields {
			c.plainField(i+1, field, v.Field(i))
		}
	case formArray:
		for i := range v.Len() {
			c.plainField(i+1, p.elem, v.Index(i))
		}
	default:
		c.plainField(1, p, v)
	}
}

// plainField visits v as field n. It sets v only while decoding: other tasks may read a message that is being encoded.
func (c *Coder) plainField(n int, p *plainType, v reflect.Value) {
	switch p.form {
	case formOwn, formTime, formStruct, formArray:
		Nested(c, n, c.inner(p, v))
	case formByteArray:
		c.plainByteArray(n, v)
	case formPointer:
		c.plainPointer(n, p.elem, v)
	case formMap:
		c.plainMap(n, p, v)
	case formSlice:
		c.plainSlice(n, p.elem, v)
	default:
		c.plainScalar(n, p.form, v)
	}
}

// plainScalar visits a bool, a number, a string or bytes.
func (c *Coder) plainScalar(n int, form plainForm, v reflect.Value) {
	isTooLarge := false
	switch form {
	case formBool:
		x := v.Bool()
		c.Bool(n, &x)
		if c.decoding {
			v.SetBool(x)
		}
	case formString:
		x := v.String()
		c.String(n, &x)
		if c.decoding {
			v.SetString(x)
		}
	case formBytes:
		x := v.Bytes()
		c.Bytes(n, &x)
		if c.decoding {
			v.SetBytes(x)
		}
	case formFloat:
		x := v.Float()
		c.Float64(n, &x)
		if c.decoding {
			v.SetFloat(x)
		}
	case formInt:
		x := v.Int()
		c.Int64(n, &x)
		if c.decoding {
			v.SetInt(x)
			isTooLarge = v.Int() != x
		}
	default:
		x := v.Uint()
		c.Uint64(n, &x)
		if c.decoding {
			v.SetUint(x)
			isTooLarge = v.Uint() != x
		}
	}
	if isTooLarge {
		c.Fail("too large for its type")
	}
}

// plainByteArray visits an array as bytes, which are omitted if all are zero.
func (c *Coder) plainByteArray(n int, v reflect.Value) {
	var b []byte
	if !v.IsZero() {
		b = v.Bytes()
	}
	c.Bytes(n, &b)
	if !c.decoding {
		return
	}
	v.SetZero()
	copy(v.Bytes(), b)
	if len(b) > 0 && (len(b) != v.Len() || v.IsZero()) {
		c.Fail(fmt.Sprintf("has %d bytes: want %d that are not all zero", len(b), v.Len()))
	}
}

// plainTime encodes a time as the seconds and nanoseconds since the zero time, so that only the zero time is omitted.
type plainTime time.Time

// Fields implements Message.
func (p *plainTime) Fields(c *Coder) {
	t, zero := time.Time(*p), time.Time{}.Unix()
	seconds, nanoseconds := t.Unix()-zero, uint64(t.Nanosecond())
	c.Int64(1, &seconds)
	c.Uint64(2, &nanoseconds)
	if nanoseconds >= uint64(time.Second) {
		c.Fail("a second or more")
	}
	if c.decoding {
		*p = plainTime(time.Unix(seconds+zero, int64(nanoseconds)).UTC())
	}
}

// plainPointer visits a pointer as a list of at most one element.
func (c *Coder) plainPointer(n int, elem *plainType, v reflect.Value) {
	if !c.decoding {
		c.visit(n)
		if !v.IsNil() {
			c.putElement(n, c.inner(elem, v.Elem()))
		}
		return
	}
	v.SetZero()
	for body, ok := c.firstElement(n); ok; body, ok = c.nextElement(n) {
		if !v.IsNil() {
			c.Fail("repeated")
			return
		}
		v.Set(reflect.New(v.Type().Elem()))
		c.decode(n, c.inner(elem, v.Elem()), body)
	}
}

// plainSlice visits a slice as a list of messages.
func (c *Coder) plainSlice(n int, elem *plainType, v reflect.Value) {
	if !c.decoding {
		c.visit(n)
		for i := range v.Len() {
			c.putElement(n, c.inner(elem, v.Index(i)))
		}
		return
	}
	v.SetZero()
	for body, ok := c.firstElement(n); ok; body, ok = c.nextElement(n) {
		v.Grow(1)
		v.SetLen(v.Len() + 1)
		c.decode(n, c.inner(elem, v.Index(v.Len()-1)), body)
	}
}

// plainMap visits a map as a list of its keys and values, sorted by key.
func (c *Coder) plainMap(n int, p *plainType, v reflect.Value) {
	if !c.decoding {
		c.visit(n)
		for _, entry := range sortedEntries(p, v) {
			c.putElement(n, c.inner(p.elem, entry))
		}
		return
	}
	v.SetZero()
	var entry, previous reflect.Value
	for body, ok := c.firstElement(n); ok; body, ok = c.nextElement(n) {
		isFirst := v.IsNil()
		if isFirst {
			pair := reflect.MakeSlice(p.entries, 2, 2)
			entry, previous = pair.Index(0), pair.Index(1)
			v.Set(reflect.MakeMap(v.Type()))
		}
		entry.SetZero()
		c.decode(n, c.inner(p.elem, entry), body)
		if !isFirst && compareEntries(previous, entry) >= 0 {
			c.Fail("a key is repeated, or out of order")
		}
		v.SetMapIndex(entry.Field(0), entry.Field(1))
		entry, previous = previous, entry
	}
}

// sortedEntries returns copies of the keys and values of a map.
func sortedEntries(p *plainType, v reflect.Value) []reflect.Value {
	if v.Len() == 0 {
		return nil
	}
	copies, entries := reflect.MakeSlice(p.entries, v.Len(), v.Len()), make([]reflect.Value, 0, v.Len())
	for next := v.MapRange(); next.Next(); { //simvet:allow the entries are then sorted
		entry := copies.Index(len(entries))
		entry.Field(0).SetIterKey(next)
		entry.Field(1).SetIterValue(next)
		entries = append(entries, entry)
	}
	slices.SortFunc(entries, compareEntries)
	return entries
}

func compareEntries(a, b reflect.Value) int { return compareKeys(a.Field(0), b.Field(0)) }

func compareKeys(a, b reflect.Value) int {
	switch {
	case a.CanInt():
		return cmp.Compare(a.Int(), b.Int())
	case a.CanUint():
		return cmp.Compare(a.Uint(), b.Uint())
	case a.Kind() == reflect.Array:
		for i := range a.Len() {
			if order := compareKeys(a.Index(i), b.Index(i)); order != 0 {
				return order
			}
		}
		return 0
	}
	return cmp.Compare(a.String(), b.String())
}

// putElement writes an element of list n.
func (c *Coder) putElement(n int, m Message) {
	start := c.begin(n)
	c.encode(m)
	c.end(start)
}
