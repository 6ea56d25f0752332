package load

import (
	"bytes"
	"encoding/json"
	"html"
	"mime"
	"regexp"
	"strings"
)

// place is the syntactic context of a placeholder in a request, such as a JSON string or a URL's path. It decides how
// the inserted value is escaped, and tracks the position while a text is read from start to end.
type place interface {
	skip(text string)          // processes text without placeholders
	encode(value Value) string // encodes a value for the current position
}

// inBody returns the context of the body, by its Content-Type.
func (t *Target) inBody() place {
	for _, h := range t.Headers {
		if strings.EqualFold(h.Name, "Content-Type") {
			return placeOf(h.Value)
		}
	}
	switch start := bytes.TrimLeft(t.Body, " \t\r\n"); {
	case bytes.HasPrefix(start, []byte("{")), bytes.HasPrefix(start, []byte("[")):
		return &inJSON{}
	case bytes.HasPrefix(start, []byte("<")):
		return &inXML{}
	}
	return inText{}
}

// placeOf returns the context of a body with a content type.
func placeOf(contentType string) place {
	kind, _, _ := strings.Cut(strings.ToLower(contentType), ";")
	kind = strings.TrimSpace(kind)
	switch {
	case strings.Contains(kind, "json"):
		return &inJSON{}
	case strings.Contains(kind, "x-www-form-urlencoded"):
		return inForm{}
	case strings.HasSuffix(kind, "/xml"), strings.HasSuffix(kind, "+xml"):
		return &inXML{}
	case strings.HasPrefix(kind, "multipart/"):
		_, parameters, _ := mime.ParseMediaType(contentType) // without a boundary, there are no parts
		if boundary := parameters["boundary"]; boundary != "" {
			return &inParts{delimiter: "--" + boundary, content: inText{}}
		}
	}
	return inText{}
}

// inText is a context in which values are not encoded.
type inText struct{}

func (inText) skip(string)               {}
func (inText) encode(value Value) string { return value.Value }

// inForm is a URL-encoded form, in which values are percent-encoded.
type inForm struct{}

func (inForm) skip(string)               {}
func (inForm) encode(value Value) string { return percentEncoded(value.Value) }

// inURL is the context of a URL. It begins in the scheme and host, where nothing can be percent-encoded: a value there
// may include the path. In a URL without scheme and host, it begins in the path.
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

// inXML tracks whether the position is in a CDATA section, which has no escapes.
type inXML struct{ inCDATA bool }

func (x *inXML) skip(text string) {
	if start, end := strings.LastIndex(text, "<![CDATA["), strings.LastIndex(text, "]]>"); start != end {
		x.inCDATA = start > end
	}
}

func (x *inXML) encode(value Value) string {
	if x.inCDATA {
		return strings.ReplaceAll(value.Value, "]]>", "]]]]><![CDATA[>")
	}
	return html.EscapeString(value.Value) // the five escapes of HTML are also valid in XML
}

// inParts tracks the part of a multipart body in which the position is.
type inParts struct {
	delimiter string
	header    string // the header of the current part, so far
	content   place  // nil within the header
}

var partType = regexp.MustCompile(`(?i)\ncontent-type:([^\r]*)`)

func (p *inParts) skip(text string) {
	if start := strings.LastIndex(text, p.delimiter); start >= 0 {
		p.header, p.content, text = "", nil, text[start:]
	}
	if p.content == nil {
		var isComplete bool
		if p.header, text, isComplete = strings.Cut(p.header+text, "\r\n\r\n"); !isComplete {
			return
		}
		p.content = inText{}
		if found := partType.FindStringSubmatch(p.header); found != nil {
			p.content = placeOf(found[1])
		}
	}
	p.content.skip(text)
}

var partHeaderEscapes = strings.NewReplacer(`"`, "%22", "\r", "%0D", "\n", "%0A") // as browsers write them

func (p *inParts) encode(value Value) string {
	if p.content == nil {
		return partHeaderEscapes.Replace(value.Value)
	}
	return p.content.encode(value)
}

// inPattern is a regular expression, in which a value matches only itself.
type inPattern struct{}

func (inPattern) skip(string)               {}
func (inPattern) encode(value Value) string { return regexp.QuoteMeta(value.Value) }

// inPointer is a JSON pointer, in which a value is one name or index (RFC 6901, 3).
type inPointer struct{}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

func (inPointer) skip(string)               {}
func (inPointer) encode(value Value) string { return pointerEscapes.Replace(value.Value) }

// inPath tracks whether the position is in a string of a JSONPath, which has either kind of quote (RFC 9535, 2.3.1).
type inPath struct {
	quote   byte // the quote that ends the current string; 0 outside of a string
	escaped bool
}

func (p *inPath) skip(text string) {
	for i := range len(text) {
		switch c := text[i]; {
		case p.escaped:
			p.escaped = false
		case c == '\\':
			p.escaped = true
		case c == p.quote:
			p.quote = 0
		case p.quote == 0 && (c == '"' || c == '\''):
			p.quote = c
		}
	}
}

// inSingleQuotes converts the content of a JSON string for use between single quotes.
var inSingleQuotes = strings.NewReplacer(`\\`, `\\`, `\"`, `"`, `'`, `\'`)

// encode turns a value outside of quotes into a quoted string, unless it is JSON or looks like a number.
func (p *inPath) encode(value Value) string {
	escaped := (&inJSON{inString: true}).encode(value)
	switch {
	case p.quote == '"':
		return escaped
	case p.quote == '\'':
		return inSingleQuotes.Replace(escaped)
	case value.JSON || jsonNumber.MatchString(value.Value):
		return value.Value
	}
	return `"` + escaped + `"`
}
