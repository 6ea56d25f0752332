package convert

import (
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/redact"
)

// This file finds the named values of recorded requests, and says what their names mean.

// field is a named value in a request: a segment of a path, a parameter, a member of JSON, a header or a cookie.
type field struct {
	name       string // for a path segment, the text of the previous segment
	parent     string // the name of the enclosing object in JSON, or else the resource of the URL
	value      string // decoded
	start, end int    // The encoded value is between these offsets of its text.
	inPath     bool
	inList     bool
}

// isCredential reports whether a field has a secret, by its name or by the form of its value.
func (f field) isCredential() bool {
	if f.inPath {
		return len(redact.Find(f.name+"/"+f.value)) > 0
	}
	return redact.IsCredential(f.name, f.value)
}

// urlFields returns the segments of a path, and the parameters of its query.
func urlFields(address string) (all []field) {
	path, query, _ := strings.Cut(address, "?")
	at, previous := 0, ""
	for segment := range strings.SplitSeq(path, "/") {
		encoded := strings.TrimSuffix(segment, ".json")
		if value, err := url.PathUnescape(encoded); err == nil && value != "" {
			all = append(all, field{name: previous, value: value, start: at, end: at + len(encoded), inPath: true})
			previous = value
		}
		at += len(segment) + len("/")
	}
	return append(all, pairFields(query, "&", at, resourceOf(address), url.QueryUnescape)...)
}

// pairFields returns the fields of a list such as a=1&b=2. at is the offset of the list in the text that contains it.
func pairFields(list, separator string, at int, parent string, decode func(string) (string, error)) (all []field) {
	for pair := range strings.SplitSeq(list, separator) {
		if name, encoded, _ := strings.Cut(pair, "="); encoded != "" {
			end := at + len(pair)
			f := field{name: name, parent: parent, value: encoded, start: end - len(encoded), end: end}
			if decoded, err := decode(name); err == nil {
				f.name = decoded
			}
			if decoded, err := decode(encoded); err == nil {
				f.value = decoded
			}
			all = append(all, f.withMembers(encoded)...)
		}
		at += len(pair) + len(separator)
	}
	return all
}

// withMembers returns a field and, if its value is a JSON object or list, the fields within it. written is the value as
// it appears in the request, where it may be percent-encoded.
func (f field) withMembers(written string) []field {
	all := []field{f}
	if !strings.ContainsAny(f.value, "{[") || !json.Valid([]byte(f.value)) {
		return all
	}
	offsets := make([]int, 0, len(f.value)+1) // the text offset of each byte of the value, and of its end
	for i := 0; i <= len(written); i++ {
		offsets = append(offsets, f.start+i)
		if len(written) != len(f.value) && strings.HasPrefix(written[i:], "%") {
			i += len("2F")
		}
	}
	for _, member := range jsonFields(f.value, ownerName(f.name, f.parent)) {
		member.start, member.end = offsets[member.start], offsets[member.end]
		all = append(all, member)
	}
	return all
}

var (
	multipartField = regexp.MustCompile(`(?is); name="([^"]*)"[^\r]*\r\n(?:[^\r]+\r\n)*\r\n(.*?)\r\n--`)
	xmlField       = regexp.MustCompile(`<([\w:.-]+)[^<>]*>([^<]+)</`)
	// quotedField matches an argument of GraphQL, an attribute of XML, or a member of what is not quite JSON.
	quotedField = regexp.MustCompile(`(\w+)"?\s*[:=]\s*"((?:[^"\\]|\\.)+)"`)
	// escapedField is quotedField within a string of JSON.
	escapedField = regexp.MustCompile(`(\w+)(?:\\")?\s*[:=]\s*\\"([^"\\]+)\\"`)
	formBody     = regexp.MustCompile(`^[^\s=<{]+=[^\n]*\n?$`)
)

// bodyFields returns the fields of a body, in their order. The format is recognized by the text, because clients often
// declare a wrong content type.
func bodyFields(body, resource string) []field {
	switch {
	case json.Valid([]byte(body)):
		return jsonFields(body, resource)
	case strings.HasPrefix(body, "--"):
		var all []field
		for _, f := range matchedFields(multipartField, body, 0, resource) {
			all = append(all, f.withMembers(f.value)...)
		}
		return all
	case formBody.MatchString(body):
		return pairFields(strings.TrimSuffix(body, "\n"), "&", 0, resource, url.QueryUnescape)
	}
	all := slices.Concat(matchedFields(xmlField, body, 0, resource), matchedFields(quotedField, body, 0, resource))
	slices.SortStableFunc(all, func(a, b field) int { return a.start - b.start })
	return all
}

// matchedFields returns a field for each match of pattern, whose two groups are a name and a value. at is the offset of
// part in the whole text.
func matchedFields(pattern *regexp.Regexp, part string, at int, parent string) (all []field) {
	for _, m := range pattern.FindAllStringSubmatchIndex(part, -1) {
		all = append(all, field{
			name: part[m[2]:m[3]], parent: parent, value: part[m[4]:m[5]], start: at + m[4], end: at + m[5],
		})
	}
	return all
}

var jsonToken = regexp.MustCompile(`"(?:[^"\\]|\\.)*"(\s*:)?|-?[0-9][0-9.eE+-]*|[{}\[\]]`)

// jsonFields returns the strings and numbers of valid JSON as fields. The items of a list have the list's name. Fields
// that are embedded in a string follow the field of that string.
func jsonFields(text, resource string) (all []field) {
	current := field{parent: resource} // the names of the next value
	var enclosing []field
	for _, m := range jsonToken.FindAllStringSubmatchIndex(text, -1) {
		f := current
		f.value, f.start, f.end = text[m[0]:m[1]], m[0], m[1]
		switch first := text[m[0]]; {
		case first == '{' || first == '[':
			enclosing = append(enclosing, current)
			current.inList = first == '['
			if !current.inList {
				current.parent = ownerName(current.name, current.parent)
			}
		case first == '}' || first == ']':
			current, enclosing = enclosing[len(enclosing)-1], enclosing[:len(enclosing)-1]
		case m[2] >= 0:
			_ = json.Unmarshal([]byte(text[m[0]:m[2]]), &current.name) // The text is valid.
		case first == '"':
			_ = json.Unmarshal([]byte(f.value), &f.value)
			f.start, f.end = f.start+1, f.end-1
			all = append(append(all, f), matchedFields(escapedField, text[f.start:f.end], f.start, f.parent)...)
		default:
			all = append(all, f)
		}
	}
	return all
}

// envelopes are names of members that say nothing about their content.
var envelopes = []string{"", "data", "result", "results", "items", "content", "payload", "attributes", "variables"}

// ownerName returns the name that describes a JSON object: its own name, or its parent's if name is in envelopes.
func ownerName(name, parent string) string {
	if slices.Contains(envelopes, name) {
		return parent
	}
	return name
}

// resourceOf returns the last segment of a path that has no digit, and is not a common verb such as "create".
func resourceOf(address string) string {
	path, _, _ := strings.Cut(address, "?")
	for _, segment := range slices.Backward(strings.Split(strings.TrimSuffix(path, ".json"), "/")) {
		isVerb := slices.Contains([]string{"", "new", "create", "add", "edit", "update", "delete", "list"}, segment)
		if !isVerb && !digit.MatchString(segment) {
			return segment
		}
	}
	return ""
}

// isIDName reports whether a name says that its value identifies something.
func isIDName(name string) bool {
	words := redact.Words(name)
	return len(words) > 0 && slices.Contains([]string{"id", "ids", "uuid", "slug", "pk"}, words[len(words)-1])
}

// mayIdentify reports whether a field may have an ID. A field with a plural name such as "seats" has a count instead.
func (f field) mayIdentify() bool {
	isPlural := strings.HasSuffix(f.name, "s") && !strings.HasSuffix(f.name, "ss")
	return f.inPath || f.inList || isIDName(f.name) || !isPlural
}

// entityOf returns a key for the kind of thing that a field identifies. The singular of a name is ambiguous ("movies"
// is "movie", but "copies" is "copy"), so endings such as "ie" and "y" give the same key.
func entityOf(name, parent string) string {
	key := singularEntity(name, parent)
	for _, ending := range [][2]string{
		{"ie", "y"}, {"he", "h"}, {"oe", "o"}, {"ve", "f"}, {"fe", "f"}, {"ze", "z"}, {"zz", "z"}, {"se", "s"},
	} {
		if stem, is := strings.CutSuffix(key, ending[0]); is {
			key = stem + ending[1]
		}
	}
	return strings.TrimRight(key, "s")
}

// plurals pairs plural endings with their singular endings. The first pair that matches applies.
var plurals = [][2]string{
	{"people", "person"}, {"children", "child"}, {"movies", "movie"}, {"cookies", "cookie"}, {"caches", "cache"},
	{"statuses", "status"}, {"ies", "y"}, {"sses", "ss"}, {"xes", "x"}, {"ches", "ch"}, {"shes", "sh"}, {"ss", "ss"},
	{"status", "status"},
}

// singularEntity returns what the value of a field would identify, in the singular: "feed" for feed_id, for the id of
// feeds, and for what follows /feeds/.
func singularEntity(name, parent string) string {
	words := redact.Words(name)
	if isIDName(name) {
		words = words[:len(words)-1]
	}
	if len(words) == 0 {
		words = redact.Words(parent)
	}
	if len(words) == 0 {
		return ""
	}
	word := words[len(words)-1]
	if slices.Contains([]string{"me", "signup", "register", "login", "whoami"}, word) {
		return "user"
	}
	for _, ending := range plurals {
		if stem, is := strings.CutSuffix(word, ending[0]); is {
			return stem + ending[1]
		}
	}
	return strings.TrimSuffix(word, "s")
}
