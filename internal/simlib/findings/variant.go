package findings

import (
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

var (
	enclosed  = regexp.MustCompile(`"[^"]*"|\([^()]*\)|\[[^][]*\]|\{[^{}]*\}`)
	plainWord = regexp.MustCompile(`^[a-z]+$`)
)

// maxWordingBytes is how much of a message decides its wording.
const maxWordingBytes = 1000

// Wording returns the first line of a message without what differs between runs: numbers, names, quotations and lists.
func Wording(message string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(message), "\n")
	line = line[:min(len(line), maxWordingBytes)]
	for enclosed.MatchString(line) {
		line = enclosed.ReplaceAllString(line, "#")
	}
	var words []string
	for word := range strings.FieldsSeq(line) {
		if word := strings.TrimRight(word, ".,:;"); plainWord.MatchString(word) {
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

// Variant tells apart failures that explore.Failure.Same treats as equal, but that are likely to be different bugs: the
// checks of one invariant by their wording, and panics in one function by their line.
func Variant(f *explore.Failure) string {
	switch {
	case f.Invariant:
		return Wording(f.Message)
	case f.Stack != "":
		return f.Key
	}
	return ""
}

// onlyVariant wraps a scenario's body, and changes the key of each failure whose Variant differs from the Variant of
// cause. Shrinking keeps the key, so it then cannot turn one bug into another.
func onlyVariant(body explore.Body, cause *explore.Failure) explore.Body {
	variant := Variant(cause)
	return func(chooser choice.Chooser, keep bool) explore.Outcome {
		o := body(chooser, keep)
		if o.Failure.Same(cause) && Variant(o.Failure) != variant {
			other := *o.Failure
			other.Key, other.Function = other.Key+", in another way", ""
			o.Failure = &other
		}
		return o
	}
}
