package redact

import (
	"html"
	"regexp"
	"strings"
)

// This file finds the named values of a text by their punctuation, whatever its format is. The functions percent, form
// and backslash return the escaping schemes of URLs, forms and quoted strings.

// Field is a value in a text.
type Field struct {
	Name       string
	Value      string // without its escapes
	Start, End int    // The value is written as text[Start:End].
}

// place is the syntax in which a value has its name.
type place int

const (
	asMember    place = iota // "name": "value", name='value', <name>value</name>, or a part of a multipart form
	asParameter              // name=value
	asSegment                // /name/value
	inProse                  // name: value
)

const (
	maxName = 64 // bytes
	// maxOwnerDistance is how many bytes may lie between name="password" and the value="..." that belongs to it.
	maxOwnerDistance = 120
)

// scanner calls visit for each named value of a text.
type scanner struct {
	text  string
	visit func(Field, place)
	owner Field // the field whose name applies to a following "value" or "content"
}

var multipartField = regexp.MustCompile(`(?s); name="([^"]*)"[^\r]*\r\n(?:[^\r]+\r\n)*\r\n(.*?)(?:\r\n--|$)`)

func scan(text string, visit func(Field, place)) {
	s := scanner{text: text, visit: visit}
	for i := range len(text) {
		switch text[i] {
		case ':', '=':
			s.pair(i)
		case '>':
			s.element(i)
		case '/':
			s.segment(i)
		}
	}
	if strings.HasPrefix(text, "--") {
		for _, m := range multipartField.FindAllStringSubmatchIndex(text, -1) {
			visit(Field{text[m[2]:m[3]], text[m[4]:m[5]], m[4], m[5]}, asMember)
		}
	}
}

func isWordByte(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_'
}

// nameBefore returns the name with which a text ends.
func nameBefore(text string) string {
	start := len(text)
	for start > max(0, len(text)-maxName) &&
		(isWordByte(text[start-1]) || strings.IndexByte(".-[]%", text[start-1]) >= 0) {
		start--
	}
	return percent().unescaped(text[start:])
}

// skip returns the position of the first byte from a position on that is not in a set.
func (s *scanner) skip(from int, set string) int {
	return len(s.text) - len(strings.TrimLeft(s.text[from:], set))
}

// upTo returns the position of the first byte from a position on that is in a set, or else the end of the text.
func (s *scanner) upTo(from int, set string) int {
	if n := strings.IndexAny(s.text[from:], set); n >= 0 {
		return from + n
	}
	return len(s.text)
}

// pair reads the name and the value around a colon or an equals sign.
func (s *scanner) pair(sign int) {
	before := strings.TrimRight(s.text[:sign], " ")
	isQuoted := strings.HasSuffix(before, `"`) || strings.HasSuffix(before, "'")
	if isQuoted {
		before = before[:len(before)-1]
	}
	name, space := nameBefore(before), " "
	if isQuoted {
		space = " \t\r\n>"
	}
	start := s.skip(sign+1, space)
	if name == "" || start == len(s.text) {
		return
	}
	if (name == "value" || name == "content") && s.owner.Name != "" && sign-s.owner.End < maxOwnerDistance {
		name, s.owner = s.owner.Name, Field{}
	}
	switch first, isColon := s.text[start], s.text[sign] == ':'; {
	case first == '"' || first == '\'':
		s.quoted(name, start)
	case first == '[' && isColon:
		for at := s.skip(start+1, space); at < len(s.text) && s.text[at] == '"'; {
			at = s.skip(s.quoted(name, at), space+",")
		}
	case first == '{' && isColon:
		s.owner = Field{Name: name, End: start}
	case isQuoted:
		end := s.skip(start, "0123456789")
		s.visit(Field{name, s.text[start:end], start, end}, asMember)
	case !isColon && start == sign+1:
		end := s.wordEnd(start)
		s.visit(Field{name, form().unescaped(s.text[start:end]), start, end}, asParameter)
	case isColon && (start > sign+1 || 'A' <= name[0] && name[0] <= 'Z'): // Keys such as session:17 are no pairs.
		start += len(authScheme.FindString(s.text[start:min(start+maxName, len(s.text))]))
		end := s.wordEnd(start)
		end = start + len(strings.TrimRight(s.text[start:end], ".:)]}"))
		s.visit(Field{name, s.text[start:end], start, end}, inProse)
	}
}

var authScheme = regexp.MustCompile(`^(?i:bearer|basic|token) `)

// wordEnd returns the end of a value without quotes.
func (s *scanner) wordEnd(start int) int {
	const maxWord = 8 << 10 // Without a bound, a text like a=a=a= would take quadratic time.
	rest := scanner{text: s.text[:min(len(s.text), start+maxWord)]}
	return start + len(strings.TrimRight(s.text[start:rest.upTo(start, "&;\"'<>\\ \t\r\n")], ","))
}

// quoted reads a string, which may be cut off, and returns the position after it.
func (s *scanner) quoted(name string, at int) int {
	quote, end := s.text[at], at+1
	for ; end < len(s.text) && s.text[end] != '\n'; end++ {
		if s.text[end] == '\\' || quote == '\'' && strings.HasPrefix(s.text[end:], "''") {
			end++
		} else if s.text[end] == quote {
			break
		}
	}
	end = min(end, len(s.text))
	f := Field{name, backslash().unescaped(s.text[at+1 : end]), at + 1, end}
	if name == "name" {
		s.owner = Field{Name: f.Value, End: end}
	}
	s.visit(f, asMember)
	return min(end+1, len(s.text))
}

// element reads the text after the start tag of an element of XML.
func (s *scanner) element(tagEnd int) {
	const maxTag = 256 // bytes
	head := s.text[max(0, tagEnd-maxTag):tagEnd]
	open := strings.LastIndexAny(head, "<>")
	if open < 0 || head[open] != '<' || strings.HasSuffix(head, "/") {
		return
	}
	name, _, _ := strings.Cut(head[open+1:], " ")
	start, end := tagEnd+1, s.upTo(tagEnd+1, "<")
	if rest := s.text[end:]; rest == "" || strings.HasPrefix(rest, "</"+name) {
		if value := html.UnescapeString(s.text[start:end]); strings.TrimSpace(value) != "" && nameBefore(name) != "" {
			s.visit(Field{nameBefore(name), value, start, end}, asMember)
		}
	}
}

// segment reads the segment of a path after a slash. The previous segment is its name.
func (s *scanner) segment(slash int) {
	start, end := slash+1, slash+1
	for end < len(s.text) && (isWordByte(s.text[end]) || strings.IndexByte(".-~%=", s.text[end]) >= 0) {
		end++
	}
	if written := strings.TrimSuffix(s.text[start:end], ".json"); len(written) >= minSecretLength {
		s.visit(Field{nameBefore(s.text[:slash]), percent().unescaped(written), start, start + len(written)}, asSegment)
	}
}
