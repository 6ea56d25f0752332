// Package wire encodes and decodes messages deterministically.
//
// Messages are encoded as protocol buffers, so any protobuf tool can read them. There is no generated code. [Plain]
// encodes an ordinary struct by reflection. A message that needs speed, or fixed field numbers, lists its fields once,
// in a method that serves both directions.
//
//	type Mark struct {
//		Stream Stream
//		Next   uint64
//		Final  bool
//	}
//
//	func (m *Mark) Fields(c *wire.Coder) {
//		wire.Nested(c, 1, &m.Stream)
//		c.Uint64(2, &m.Next)
//		c.Bool(3, &m.Final)
//	}
//
// Fields visits every field once, in ascending order of its number, whatever the message contains. Once released, a
// number never changes its meaning. The rest of the project relies on these properties:
//
//   - The encoding is canonical: equal values have equal bytes, and bytes that decode without unknown fields
//     are exactly the encoding of the decoded value. Zero values are omitted; an encoded zero, a number that
//     is not in its shortest form, and a repeated or misplaced field are refused. Floats are equal if their
//     bits are; nil and empty slices are equal.
//   - Fields that a message does not know are skipped, so peers of different versions understand each other.
//   - Decoding is safe on any input: lengths are checked before memory is allocated, [MaxDepth] and
//     [MaxElements] bound the memory that a short input can take, and errors name the message and the
//     field.
//   - Decoding sets every visited field, so a message may be decoded into a used value. []byte fields alias
//     the input; strings are copies.
//
// A Coder has no maps, because they have no order: a message contains a sorted list instead. wire does not check
// UTF-8 or the meaning of values: a message's owner validates it after decoding.
package wire
