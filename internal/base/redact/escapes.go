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
// listed. The search for secrets therefore decodes the text, and looks for the plain secret.

// maxEscapings is how many layers of escaping are decoded: a URL in JSON in a page has three.
const maxEscapings = 3

// searchDecodings calls search on a text and on each of its decoded forms. It returns all matches, with their positions
// in the original text.
func searchDecodings(text string, search func(layer string) []Field) []Field {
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
	mark string // a text without mark has no escape that is specific to this notation
	// first has the bytes with which an escape can begin. unescape gets a text that begins with one of these bytes, and
	// returns the decoded characters and the length of the escape; 0 if there is no escape.
	first    string
	unescape func(text string) (plain string, length int)
}

func backslash() escaping { return escaping{`\`, `\`, unescapeBackslash} }
func percent() escaping   { return escaping{"%", "%", unescapeByte} }
func form() escaping      { return escaping{"+", "%+", unescapeByte} }
func entity() escaping    { return escaping{"&", "&", unescapeEntity} }

// unescaped returns a value without its escapes.
func (e escaping) unescaped(value string) string {
	if strings.ContainsAny(value, e.first) {
		value, _ = e.decode(value)
	}
	return value
}

// decode returns a text without its escapes. offsets maps each byte of decoded, and its end, to a position in text.
func (e escaping) decode(text string) (decoded string, offsets []int) {
	out, offsets := make([]byte, 0, len(text)), make([]int, 0, len(text)+1)
	for at := 0; at < len(text); {
		plain, length := "", 0
		if c := text[at]; c == e.first[0] || c == e.first[len(e.first)-1] {
			plain, length = e.unescape(text[at:])
		}
		if length == 0 {
			plain, length = text[at:at+1], 1
		}
		for i := range len(plain) {
			out, offsets = append(out, plain[i]), append(offsets, at)
		}
		at += length
	}
	return string(out), append(offsets, len(text))
}

var unicodeEscape = regexp.MustCompile(`^\\u(?i:d[89ab][0-9a-f]{2}\\u)?[[:xdigit:]]{4}`)

// unescapeBackslash decodes an escape of JSON, or one like \' and \x2f of JavaScript and Go.
func unescapeBackslash(text string) (plain string, length int) {
	if len(text) < 2 {
		return "", 0
	}
	switch control := strings.IndexByte("bfnrt", text[1]); {
	case control >= 0:
		return "\b\f\n\r\t"[control : control+1], 2
	case text[1] == 'x':
		if plain, length = unescapeByte(text[1:]); length > 0 {
			return plain, 1 + length
		}
	case text[1] == 'u':
		escape := unicodeEscape.FindString(text[:min(len(text), len(`\ud83d\ude00`))])
		if escape != "" && json.Unmarshal([]byte(`"`+escape+`"`), &plain) == nil {
			return plain, len(escape)
		}
	}
	return text[1:2], 2
}

// unescapeByte decodes "+", or the two hexadecimal digits after a prefix character such as "%" or "x".
func unescapeByte(text string) (plain string, length int) {
	if text[0] == '+' {
		return " ", 1
	}
	var b [1]byte
	if n, _ := hex.Decode(b[:], []byte(text[1:min(len(text), len("%2f"))])); n == 0 {
		return "", 0
	}
	return string(b[:]), len("%2f")
}

// unescapeEntity decodes a character reference of HTML.
func unescapeEntity(text string) (plain string, length int) {
	const maxLength = 34
	length = strings.IndexAny(text[1:min(len(text), maxLength)], ";& ") + 2
	if length < len("&lt;") || text[length-1] != ';' {
		return "", 0
	}
	return html.UnescapeString(text[:length]), length
}
