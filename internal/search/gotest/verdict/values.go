package verdict

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/message"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Samples has enough messages of one failure to show which of its values vary. Each message differs from the first in
// a value in which the messages before it do not. A failure file keeps these messages, and not the values, so that a
// release may change how it finds values. Samples is empty if the first message has no value.
type Samples []string

// SampleOf returns the message of a failure as a sample. The failures that hasOwnName selects, such as broken
// invariants, have no values to compare.
func SampleOf(f *explore.Failure) string {
	if hasOwnName(f) {
		return ""
	}
	return decidingText(f)
}

// With returns the samples plus each of the given messages that changes the result of Fixed.
func (s Samples) With(p gotest.Package, messages ...string) Samples {
	for _, text := range messages {
		if slices.Contains(s, text) {
			continue
		}
		more := append(slices.Clip(s), text)
		if len(more.Fixed(p)) != len(s.Fixed(p)) {
			s = more
		}
	}
	return s
}

// Fixed returns the values that all samples have.
func (s Samples) Fixed(p gotest.Package) message.Values {
	if len(s) == 0 {
		return nil
	}
	fixed := p.Vocabulary.Values(s[0])
	for _, text := range s[1:] {
		fixed = fixed.Common(p.Vocabulary.Values(text))
	}
	return fixed
}

// HasValues reports whether a failure has each value that never varied in the stored failure. A file without samples
// has no such value. The plain run is not compared in this way: real time and parallelism vary further values.
func (s Stored) HasValues(f *explore.Failure) bool {
	return len(s.Fixed) == 0 || len(s.Fixed.Common(s.pkg.Vocabulary.Values(SampleOf(f)))) == len(s.Fixed)
}
