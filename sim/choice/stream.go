package choice

// Stream is a sequence of questions (values of Choice) of one kind about one subject, such as the delays of one task.
// It numbers them, and is not safe for concurrent use.
type Stream struct {
	id    uint64
	draws uint64
	label string
	kind  Kind
}

// NewStream returns the stream of this kind with this label ("g1#0/push"). Kind and label identify the
// stream: two streams with the same label and kind get the same answers.
func NewStream(kind Kind, label string) *Stream {
	s := MakeStream(kind, label)
	return &s
}

// MakeStream is NewStream for a stream that is a field of another value. It must not be copied after its first use.
func MakeStream(kind Kind, label string) Stream {
	return Stream{kind: kind, id: HashString(uint64(kind), label), label: label}
}

// Kind returns the kind of all the stream's questions.
func (s *Stream) Kind() Kind { return s.kind }

// Label returns the readable name, without the kind.
func (s *Stream) Label() string { return s.label }

// ID returns the hash of kind and label.
func (s *Stream) ID() uint64 { return s.id }

// Draws returns how many questions were asked or skipped so far.
func (s *Stream) Draws() uint64 { return s.draws }

// Ask asks a chooser the stream's next question. weights is nil or has one entry per alternative.
//
//go:norace
func (s *Stream) Ask(chooser Chooser, alternatives int, weights []uint32) int {
	n := s.draws
	s.draws++
	if seeded, is := chooser.(Seeded); is { // the usual chooser needs no Choice, which is slow to copy
		return seeded.answer(s, n, alternatives, weights)
	}
	return chooser.Choose(Choice{Kind: s.kind, Stream: s, N: n, Alternatives: alternatives, Weights: weights})
}

// Skip skips the stream's next question: it is decided elsewhere, or not at all.
func (s *Stream) Skip() { s.draws++ }
