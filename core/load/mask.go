package load

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"html"
	"regexp"
	"slices"
	"strings"
)

// masker removes secrets from texts. A target may escape any subset of a secret's characters, in several notations, so
// the escaped forms cannot be listed. The masker decodes the text instead, and searches the result.
type masker []Value

// maxEscapings is how many layers of escaping are decoded: a URL in JSON in a page has three.
const maxEscapings = 3

// span is the part text[from:to] of a text.
type span struct{ from, to int }

// Replace returns the text with asterisks in place of each secret.
func (m masker) Replace(text string) string {
	if len(m) == 0 {
		return text
	}
	found := m.find(text, maxEscapings)
	if len(found) == 0 {
		return text
	}
	slices.SortFunc(found, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var out strings.Builder
	done := 0
	for _, s := range found {
		if s.from >= done { // otherwise s overlaps the previous span, which is masked already
			out.WriteString(text[done:s.from] + masked)
		}
		done = max(done, s.to)
	}
	return out.String() + text[done:]
}

// find returns where a text has secrets, below at most this many layers of escaping.
func (m masker) find(text string, layers int) (found []span) {
	for _, secret := range m {
		for from := 0; secret.Value != ""; {
			i := strings.Index(text[from:], secret.Value)
			if i < 0 {
				break
			}
			found = append(found, span{from + i, from + i + len(secret.Value)})
			from += i + len(secret.Value)
		}
	}
	for _, e := range escapings() {
		if layers == 0 || !strings.Contains(text, e.mark) {
			continue
		}
		decoded, offsets := e.decode(text)
		if decoded == text {
			continue
		}
		for _, s := range m.find(decoded, layers-1) {
			found = append(found, span{offsets[s.from], offsets[s.to]})
		}
	}
	return found
}

// escaping is a notation for characters.
type escaping struct {
	mark     string         // a text without it needs no decoding
	escape   *regexp.Regexp // matches one escape
	unescape func(escape string) string
}

var (
	backslashEscape = regexp.MustCompile(`\\u(?i:d[89ab][0-9a-f]{2}\\u)?[[:xdigit:]]{4}|\\x[[:xdigit:]]{2}|\\.`)
	percentEscape   = regexp.MustCompile(`%[[:xdigit:]]{2}`)
	formEscape      = regexp.MustCompile(`%[[:xdigit:]]{2}|\+`)
	htmlEscape      = regexp.MustCompile(`&#?[[:alnum:]]{1,32};`)
)

func escapings() [4]escaping {
	return [...]escaping{
		{`\`, backslashEscape, unescapeBackslash},
		{"%", percentEscape, unescapeByte},
		{"+", formEscape, unescapeByte},
		{"&", htmlEscape, html.UnescapeString},
	}
}

// decode returns a text without its escapes. offsets maps each byte of decoded, and its end, to a position in text.
func (e escaping) decode(text string) (decoded string, offsets []int) {
	var out strings.Builder
	done := 0
	copyUpTo := func(end int) {
		out.WriteString(text[done:end])
		for i := done; i < end; i++ {
			offsets = append(offsets, i)
		}
	}
	for _, at := range e.escape.FindAllStringIndex(text, -1) {
		copyUpTo(at[0])
		plain := e.unescape(text[at[0]:at[1]])
		out.WriteString(plain)
		for range len(plain) {
			offsets = append(offsets, at[0])
		}
		done = at[1]
	}
	copyUpTo(len(text))
	return out.String(), append(offsets, len(text))
}

// unescapeBackslash decodes an escape of JSON, or one like \' and \x2f of JavaScript and Go.
func unescapeBackslash(escape string) string {
	var plain string
	switch {
	case len(escape) == len(`\x2f`) && escape[1] == 'x':
		return unescapeByte(escape[1:])
	case json.Unmarshal([]byte(`"`+escape+`"`), &plain) == nil:
		return plain
	}
	return escape[1:]
}

// unescapeByte decodes "+", or two hexadecimal digits after a character.
func unescapeByte(escape string) string {
	if escape == "+" {
		return " "
	}
	plain, _ := hex.DecodeString(escape[1:]) // the patterns match only digits
	return string(plain)
}
