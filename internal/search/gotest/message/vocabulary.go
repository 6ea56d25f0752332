package message

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"sync"
	"unicode"
)

// A Vocabulary has the words that occur in a program's binary. If a word of a message is not among them, it was made at
// run time, so it is a value, such as a random name. A Vocabulary is safe for concurrent use, and the nil Vocabulary
// has all words.
type Vocabulary struct{ text func() string }

// VocabularyOf returns the vocabulary of an executable file, which it reads at the first use.
func VocabularyOf(binary string) *Vocabulary {
	return &Vocabulary{sync.OnceValue(func() string {
		data, _ := os.ReadFile(binary) // If the file cannot be read, no word counts as a value.
		return lettersIn(data)
	})}
}

// lettersIn returns the distinct runs of letters in the strings of a binary. It skips short stretches of printable
// bytes, which machine code has by chance.
func lettersIn(binary []byte) string {
	const minText = 12
	var all strings.Builder
	seen := map[string]bool{}
	isCode := func(r rune) bool { return r == unicode.ReplacementChar || r < ' ' && !unicode.IsSpace(r) }
	for text := range bytes.FieldsFuncSeq(binary, isCode) {
		if len(text) < minText {
			continue
		}
		for letters := range bytes.FieldsFuncSeq(text, isNoLetter) {
			if !seen[string(letters)] {
				seen[string(letters)] = true
				all.WriteString(string(letters) + " ")
			}
		}
	}
	return all.String()
}

func isNoLetter(r rune) bool { return !unicode.IsLetter(r) }

// has reports whether the program has each part of a word. It looks for substrings, because the linker joins strings
// without a separator.
func (v *Vocabulary) has(word string) bool {
	return v == nil || v.text() == "" || !slices.ContainsFunc(strings.FieldsFunc(word, isNoLetter),
		func(part string) bool { return !strings.Contains(v.text(), part) })
}

// Form returns the wording of a message's first lines (see Gist) as one line, without single letters and without the
// words that the program lacks. Messages that differ only in their values have the same form.
func (v *Vocabulary) Form(text string) string {
	var g Gist
	for line := range strings.Lines(text) {
		g = g.With(slices.DeleteFunc(Words(line), func(word string) bool { return len(word) == 1 || !v.has(word) }))
		if len(g) == maxLines {
			break
		}
	}
	return strings.Join(slices.Concat(g...), " ")
}
