package redact

import (
	"encoding/hex"
	"encoding/json"
	"html"
	"regexp"
	"slices"
	"strings"
)

// A service may escape any subset of a secret's characters, in several notations, so the escaped forms cannot be
// listed. A search decodes the text instead.

// maxEscapings is how many layers of escaping are decoded: a URL in JSON in a page has three.
const maxEscapings = 3

// inLayers returns what search finds in a text and in its decoded forms, with the positions that it has in the text.
func inLayers(text string, search func(layer string) []Field) []Field {
	found := search(text)
	if !strings.ContainsAny(text, `\%+&`) {
		return found
	}
	type layer struct {
		text    string
		offsets []int // see escaping.decode; nil for the text itself
		depth   int
	}
	layers := []layer{{text: text}}
	for i := 0; i < len(layers) && layers[i].depth < maxEscapings; i++ {
		for _, e := range [...]escaping{backslash(), percent(), form(), entity()} {
			outer := layers[i]
			if !strings.Contains(outer.text, e.mark) {
				continue
			}
			decoded, offsets := e.decode(outer.text)
			if slices.ContainsFunc(layers, func(l layer) bool { return l.text == decoded }) {
				continue
			}
			for n := 0; outer.offsets != nil && n < len(offsets); n++ {
				offsets[n] = outer.offsets[offsets[n]]
			}
			layers = append(layers, layer{decoded, offsets, outer.depth + 1})
			for _, f := range search(decoded) {
				found = append(found, Field{f.Name, f.Value, offsets[f.Start], offsets[f.End]})
			}
		}
	}
	return found
}

// escaping is a notation for characters.
type escaping struct {
	mark     string         // a text without it needs no decoding, or only that of another notation
	escape   *regexp.Regexp // matches one escape
	unescape func(escape string) string
}

var (
	backslashEscape = regexp.MustCompile(`\\u(?i:d[89ab][0-9a-f]{2}\\u)?[[:xdigit:]]{4}|\\x[[:xdigit:]]{2}|\\.`)
	percentEscape   = regexp.MustCompile(`%[[:xdigit:]]{2}`)
	formEscape      = regexp.MustCompile(`%[[:xdigit:]]{2}|\+`)
	htmlEscape      = regexp.MustCompile(`&#?[[:alnum:]]{1,32};`)
)

func backslash() escaping { return escaping{`\`, backslashEscape, unescapeBackslash} }
func percent() escaping   { return escaping{"%", percentEscape, unescapeByte} }
func form() escaping      { return escaping{"+", formEscape, unescapeByte} }
func entity() escaping    { return escaping{"&", htmlEscape, html.UnescapeString} }

// plain returns a value without its escapes.
func (e escaping) plain(value string) string {
	if !strings.ContainsAny(value, `\%+`) {
		return value
	}
	return e.escape.ReplaceAllStringFunc(value, e.unescape)
}

// decode returns a text without its escapes. offsets maps each byte of decoded, and its end, to a position in text.
func (e escaping) decode(text string) (decoded string, offsets []int) {
	var out strings.Builder
	done := 0
	offsets = make([]int, 0, len(text)+1)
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
