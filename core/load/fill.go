package load

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// Placeholders returns the names that occur as "${name}" or "${name|raw}" in the target's URL, header values and
// body, each once, in order of occurrence.
func (t Target) Placeholders() []string { return t.names(placeholder) }

// Fill returns the target with its placeholders replaced by the values from lookup, and the first name that has
// none; placeholders without a value stay as they are. A name consists of letters, digits, '_', '-' and '.'.
//
//	${name}      the value, encoded for its context
//	${name|raw}  the unchanged value
//	${!name}     the text ${name}: the '!' is removed, and nothing is replaced
//
// With TypedBody, "${name}" as a whole value of a JSON body becomes the value with its type: 60 rather than "60".
//
// Encoded for its context means: percent-encoded in a form and in the path and query of the URL; with JSON's
// escapes in a string of a JSON body; unchanged anywhere else. The Content-Type determines whether a body is a form
// or JSON; without one, a body is JSON if it begins with '{' or '['.
//
// Values are not searched for placeholders, so Fill must be called only once. A URL, header or body that grows beyond
// its size limit is truncated, but stays over the limit, so Validate refuses the target.
func (t Target) Fill(lookup func(name string) (string, bool)) (filled Target, missing string) {
	return t.fill(placeholder, texts(lookup), false)
}

// texts returns a lookup of values that are texts.
func texts(lookup func(name string) (string, bool)) func(name string) (Value, bool) {
	return func(name string) (Value, bool) {
		value, ok := lookup(name)
		return Value{Value: value}, ok
	}
}

// FillIteration is FillStep with texts.
func (t Target) FillIteration(lookup func(name string) (string, bool)) (filled Target, missing string) {
	return t.FillStep(texts(lookup))
}

// FillStep is like Fill for the requests of an Iteration. A name may be any text, like the column titles of a data
// file. So nothing that looks like a placeholder is sent by mistake; write "${!" to send a literal "${".
func (t Target) FillStep(lookup func(name string) (Value, bool)) (filled Target, missing string) {
	return t.fill(placeholderOfIteration, lookup, false)
}

// IterationPlaceholders is like Placeholders for the requests of an Iteration.
func (t Target) IterationPlaceholders() []string { return t.names(placeholderOfIteration) }

// FillKnown replaces only the placeholders that isKnown selects by the text between "${" and "}", without a "|raw" at
// its end. The result can still be passed to Fill: placeholders within the inserted values are escaped as "${!name}",
// so that Fill does not replace them.
func (t Target) FillKnown(isKnown func(inside string) bool, lookup func(inside string) (string, bool)) Target {
	filled, _ := t.fill(func(inside string) (name string, raw, valid bool) {
		name, raw = strings.CutSuffix(inside, "|raw")
		return name, raw, isKnown(name)
	}, texts(lookup), true)
	return filled
}

// parser parses the text between "${" and "}".
type parser func(inside string) (name string, raw, valid bool)

func placeholderOfIteration(inside string) (name string, raw, valid bool) {
	name, raw = strings.CutSuffix(inside, "|raw")
	name = strings.TrimSpace(name)
	return name, raw, name != "" && !strings.ContainsAny(name, "{\n")
}

func (t Target) names(parse parser) (names []string) {
	t.fill(parse, func(name string) (Value, bool) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		return Value{}, false
	}, false)
	return names
}

// fill replaces placeholders. partial means that the result will be filled again.
func (t Target) fill(
	parse parser, lookup func(name string) (Value, bool), partial bool,
) (filled Target, missing string) {
	find := func(name string) (Value, bool) {
		value, ok := lookup(name)
		if !ok && missing == "" {
			missing = name
		}
		return value, ok
	}
	filled = t
	f := filler{parse: parse, lookup: find, partial: partial}
	filled.URL = f.fill(t.URL, &inURL{}, MaxURL)
	filled.Headers = make([]Header, len(t.Headers))
	for i, h := range t.Headers {
		filled.Headers[i] = Header{h.Name, f.fill(h.Value, inText{}, MaxHeader)}
	}
	if len(t.Body) > 0 {
		body := string(t.Body)
		if t.TypedBody {
			body = f.unquoted(body)
		}
		filled.Body = []byte(f.fill(body, t.inBody(), MaxBody))
	}
	return filled, missing
}

// place is the context in which values are inserted, while a text is read from start to end.
type place interface {
	skip(text string)          // processes text without placeholders
	encode(value Value) string // encodes a value for the current position
}

// maxPlaceholder is how many bytes after a "${" are searched for the "}". It exceeds the longest name. Without this
// bound, a long text with many "${" and no "}" would take quadratic time.
const maxPlaceholder = 512

// filler replaces placeholders in texts.
type filler struct {
	parse   parser
	lookup  func(name string) (Value, bool)
	partial bool // the text will be filled again: "${!" is kept, and a "${" in an inserted value is escaped as "${!"
}

// fill stops when inserted values have made the text longer than limit: a text that repeats a placeholder could become
// a thousand times as long.
func (f *filler) fill(text string, at place, limit int) string {
	var out strings.Builder
	write := func(part string) {
		if f.partial && strings.HasPrefix(part, "{") && strings.HasSuffix(out.String(), "$") {
			part = "{!" + part[1:] // a "$" and a "{" that meet at an inserted value must not form a placeholder
		}
		out.WriteString(part)
	}
	copied := func(part string) {
		write(part)
		at.skip(part)
	}
	for {
		before, rest, found := strings.Cut(text, "${")
		copied(before)
		if !found {
			return out.String()
		}
		if literal, marked := strings.CutPrefix(rest, "!"); marked {
			copied("${")
			if f.partial {
				out.WriteByte('!')
			}
			text = literal
			continue
		}
		inside, _, closed := strings.Cut(rest[:min(len(rest), maxPlaceholder)], "}")
		name, raw, valid := f.parse(inside)
		if !closed || !valid {
			copied("${")
			text = rest
			continue
		}
		text = rest[len(inside)+1:]
		value, ok := f.lookup(name)
		if !ok {
			copied("${" + inside + "}")
			continue
		}
		inserted := value.Value
		if raw {
			at.skip(inserted)
		} else {
			inserted = at.encode(value)
		}
		if f.partial {
			inserted = strings.ReplaceAll(inserted, "${", "${!")
		}
		write(inserted)
		if out.Len() > limit {
			return out.String()
		}
	}
}

// unquoted removes the quotes around each placeholder that is a whole value of a JSON text, unless the placeholder
// stands for a string. Member names keep their quotes.
func (f *filler) unquoted(text string) string {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(text, `"${`)
		out.WriteString(before)
		if !found {
			return out.String()
		}
		inside, after, closed := strings.Cut(rest[:min(len(rest), maxPlaceholder)], `}"`)
		name, raw, valid := f.parse(inside)
		follows := strings.TrimLeft(after, " \t\r\n")
		isValue := closed && !strings.HasSuffix(before, `\`) && !strings.HasPrefix(follows, ":")
		if isValue && valid && !raw {
			if value, ok := f.lookup(name); ok && value.JSON {
				out.WriteString("${" + inside + "}")
				text = rest[len(inside)+len(`}"`):]
				continue
			}
		}
		out.WriteString(`"${`)
		text = rest
	}
}

// placeholder parses the text between "${" and "}". An unknown form remains part of the name, which then has no
// value, so that a typing error is reported instead of sent.
func placeholder(inside string) (name string, raw, valid bool) {
	name, form, formed := strings.Cut(inside, "|")
	if name == "" || strings.ContainsFunc(name, func(r rune) bool { return r != '.' && notInName(r) }) {
		return "", false, false
	}
	if !formed || form == "raw" {
		return name, formed, true
	}
	return inside, false, strings.Contains(name, ".") && !strings.ContainsFunc(form, notInName)
}

// inBody returns the context of the body, by its Content-Type.
func (t Target) inBody() place {
	for _, h := range t.Headers {
		if !strings.EqualFold(h.Name, "Content-Type") {
			continue
		}
		switch kind := strings.ToLower(h.Value); {
		case strings.Contains(kind, "json"):
			return &inJSON{}
		case strings.Contains(kind, "x-www-form-urlencoded"):
			return inForm{}
		}
		return inText{}
	}
	start := bytes.TrimLeft(t.Body, " \t\r\n")
	if bytes.HasPrefix(start, []byte("{")) || bytes.HasPrefix(start, []byte("[")) {
		return &inJSON{}
	}
	return inText{}
}

// inText is a context in which values are not encoded.
type inText struct{}

func (inText) skip(string)               {}
func (inText) encode(value Value) string { return value.Value }

type inForm struct{}

func (inForm) skip(string)               {}
func (inForm) encode(value Value) string { return percentEncoded(value.Value) }

// inURL begins with the scheme and host, where nothing can be percent-encoded: a value there may include the path. A
// URL without them begins with the path.
type inURL struct {
	host   string // the text so far, until the path begins
	inPath bool
}

func (u *inURL) skip(text string) {
	if u.inPath {
		return
	}
	u.host += text
	_, rest, found := strings.Cut(u.host, "://")
	u.inPath = found && strings.ContainsAny(rest, "/?#") || strings.HasPrefix(u.host, "/")
}

func (u *inURL) encode(value Value) string {
	if u.inPath {
		return percentEncoded(value.Value)
	}
	u.skip(value.Value)
	return value.Value
}

// percentEncoded encodes all characters except the unreserved ones (RFC 3986, 2.3).
func percentEncoded(s string) string {
	const hex = "0123456789ABCDEF"
	var out strings.Builder
	for i := range len(s) {
		if c := s[i]; isUnreserved(c) {
			out.WriteByte(c)
		} else {
			out.WriteByte('%')
			out.WriteByte(hex[c>>4])
			out.WriteByte(hex[c&15])
		}
	}
	return out.String()
}

func isUnreserved(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("-._~", c) >= 0
}

// inJSON tracks whether the position is in a string of a JSON text.
type inJSON struct{ inString, escaped bool }

func (j *inJSON) skip(text string) {
	for i := range len(text) {
		switch {
		case j.escaped:
			j.escaped = false
		case text[i] == '\\':
			j.escaped = j.inString
		case text[i] == '"':
			j.inString = !j.inString
		}
	}
}

func (j *inJSON) encode(value Value) string {
	if !j.inString {
		if value.JSON && value.Value == "" { // a data file stores null as an empty value
			return "null"
		}
		return value.Value // a number, or a whole JSON value
	}
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value.Value) // encoding a string cannot fail
	return strings.TrimSuffix(strings.TrimPrefix(out.String(), `"`), "\"\n")
}
