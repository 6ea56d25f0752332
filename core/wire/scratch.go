package wire

// Scratch is reusable memory for encoding and decoding many messages, one at a time. Each message then allocates only
// its result, and reuses the short strings of recent messages. The zero value is ready for use. Only one task may use
// it at a time, and a Message's Fields must not use it.
type Scratch struct {
	coder   Coder
	recent  recentStrings
	written []byte // empty, with the capacity of the last encoding
}

// maxScratch bounds the capacity that is kept between messages.
const maxScratch = 64 << 10

// Marshal is like the function Marshal, without sharing memory with other tasks.
func (s *Scratch) Marshal(m Message) []byte {
	s.coder = Coder{buf: s.written}
	m.Fields(&s.coder)
	b := s.coder.buf
	s.coder = Coder{}
	if cap(b) <= maxScratch {
		s.written = b[:0]
	} else if cap(b)-len(b) <= len(b)/4 { // The buffer is not kept, and a copy would save little memory.
		return b
	}
	return append([]byte(nil), b...)
}

// Unmarshal is like the function Unmarshal, but allocates only what m needs.
func (s *Scratch) Unmarshal(b []byte, m Message) error {
	s.coder.recent = &s.recent
	err := s.coder.unmarshal(b, m)
	s.coder = Coder{} // releases b, which belongs to the caller
	return err
}

// recentStrings holds short strings that were decoded recently, by a hash of their bytes. Messages repeat the same
// few names, which then take no new memory.
type recentStrings [64]string

// maxRecent bounds the length of a string that is kept.
const maxRecent = 48

// stringOf returns b as a string. r may be nil.
func (r *recentStrings) stringOf(b []byte) string {
	if r == nil || len(b) < 2 || len(b) > maxRecent {
		return string(b)
	}
	hash := uint(0)
	for _, c := range b {
		hash = hash*31 + uint(c)
	}
	s := &r[hash%uint(len(r))]
	if *s != string(b) {
		*s = string(b)
	}
	return *s
}
