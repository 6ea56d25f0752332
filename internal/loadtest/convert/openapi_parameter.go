package convert

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
)

// message is a request under construction, whose URL and cookies are still being collected from OpenAPI parameters.
type message struct {
	*request
	path           string
	query, cookies []pair
	credentials    []string // the parameters that authentication has set, by parameterID
}

// pair is a name and a value of a query, cookie or form.
type pair struct{ name, value string }

func joinPairs(pairs []pair, separator string) string {
	texts := make([]string, len(pairs))
	for i, p := range pairs {
		texts[i] = p.name + "=" + p.value
	}
	return strings.Join(texts, separator)
}

// finish builds the request's URL and Cookie header from the collected parts.
func (m *message) finish(at server) {
	m.origin, m.url = at.origin, escapeLiteral(at.path)+m.path
	for _, found := range bracedVariable.FindAllStringIndex(m.url, -1) {
		if !strings.HasSuffix(m.url[:found[0]], "$") {
			m.note("not taken over: %s in the URL, which has no value", m.url[found[0]:found[1]])
		}
	}
	if len(m.query) > 0 {
		separator := "?"
		m.url, _, _ = strings.Cut(m.url, "#")
		if strings.Contains(m.url, "?") {
			separator = "&"
		}
		m.url += separator + joinPairs(m.query, "&")
	}
	if len(m.cookies) > 0 {
		m.addCheckedHeader("Cookie", joinPairs(m.cookies, "; "))
	}
}

func parameterID(in, name string) string {
	if in == "header" {
		name = strings.ToLower(name)
	}
	return in + " " + name
}

// parameters returns the parameters of an operation, and the parameters of its path that it does not override.
func (a *api) parameters(item, operation *node) (all []*node) {
	seen := map[string]bool{}
	for _, p := range slices.Concat(operation.field("parameters").items(), item.field("parameters").items()) {
		p = a.files.resolve(p)
		id := parameterID(p.peekText("in"), p.peekText("name"))
		if p.peekText("name") != "" && !seen[id] {
			seen[id], all = true, append(all, p)
		}
	}
	return all
}

// addParameter adds the parameter p to m, or notes in the job file why it cannot. node.markRead marks a part of the
// description as handled.
func (a *api) addParameter(m *message, p *node) {
	in, name := p.peekText("in"), p.peekText("name")
	what := "the parameter " + name
	reason := ""
	switch id := parameterID(in, name); {
	case slices.Contains([]string{"header accept", "header content-type", "header authorization"}, id):
		reason = "a header that OpenAPI 3 does not allow as a parameter"
	case slices.Contains(m.credentials, id):
		reason = "which authentication sets"
	case in == "path" && !strings.Contains(m.path, "{"+name+"}"):
		reason = "which is not in the path"
	case !slices.Contains([]string{"path", "query", "header", "cookie"}, in):
		reason = "whose location is unknown"
	}
	if reason != "" {
		p.markRead()
		m.note("not taken over: %s, %s", what, reason)
		return
	}
	p.field("in").markRead()
	p.field("name").markRead()
	p.field("required").markRead()
	v, s := a.parameterValue(m.request, what, p)
	if v == nil {
		return
	}
	if problem := s.problem(in, v); problem != "" {
		m.note("not taken over: %s, %s", what, problem)
		return
	}
	switch in {
	case "path":
		m.path = strings.ReplaceAll(m.path, "{"+name+"}", s.expand(name, v, escapeURL))
	case "query":
		m.query = append(m.query, s.pairs(name, v, escapeURL)...)
	case "header":
		m.addCheckedHeader(name, s.expand(name, v, escapeLiteral))
	case "cookie":
		m.cookies = append(m.cookies, s.pairs(name, v, escapeCookie)...)
	}
}

// parameterValue generates a value for the parameter p, and returns it with its style. what names p in notes.
func (a *api) parameterValue(r *request, what string, p *node) (*value, style) {
	s := style{name: "simple"}
	if in := p.peekText("in"); in == "query" || in == "cookie" {
		s.name = "form"
	}
	if a.isSwagger {
		return a.generate(r, what, goal{schemas: []*node{p}}), collectionStyle(s.name, p)
	}
	source := p
	if content := p.field("content").fields(); len(content) > 0 && p.peek("schema") == nil {
		source, s.asJSON = content[0], isJSON(content[0].key)
	} else {
		s = styleOf(s.name, p)
	}
	return a.generate(r, what, a.goalOf(source)), s
}

// goalOf returns what a generated value is based on: the schema and the examples of a parameter or media type.
func (a *api) goalOf(n *node) (want goal) {
	if schema := n.field("schema"); schema != nil {
		want.schemas = []*node{schema}
	}
	if example := n.field("example"); example != nil {
		want.examples = []*node{example}
	}
	for _, entry := range n.field("examples").fields() {
		if example := a.files.resolve(entry).field("value"); example != nil {
			want.examples = append(want.examples, example)
			break
		}
	}
	return want
}

// style says how a value is written as a parameter or form field: see "Style Values" in the specification.
type style struct {
	name      string
	explode   bool   // items of an array or object become separate parameters
	delimiter string // between items that are not exploded, if it is no comma
	asJSON    bool
}

// styleOf returns the style that n declares. usual is the name of the default style.
func styleOf(usual string, n *node) style {
	s := style{name: cmp.Or(n.field("style").text(), usual)}
	s.explode = s.name == "form"
	if n.field("explode").is(kindBool) {
		s.explode = n.field("explode").isTrue()
	}
	s.delimiter = map[string]string{"spaceDelimited": " ", "pipeDelimited": "|"}[s.name]
	return s
}

// collectionStyle returns the style of a parameter of Swagger.
func collectionStyle(usual string, p *node) style {
	format := cmp.Or(p.field("collectionFormat").text(), "csv")
	delimiter, known := map[string]string{"csv": "", "multi": "", "ssv": " ", "tsv": "\t", "pipes": "|"}[format]
	if !known {
		return style{name: format}
	}
	return style{name: usual, explode: format == "multi", delimiter: delimiter}
}

var stylesByLocation = map[string][]string{
	"path": {"simple", "label", "matrix"}, "query": {"form", "spaceDelimited", "pipeDelimited", "deepObject"},
	"header": {"simple"}, "cookie": {"form"},
}

// problem says why the specification does not define how to write a value; "" if it does.
func (s style) problem(in string, v *value) string {
	switch {
	case s.asJSON:
	case !slices.Contains(stylesByLocation[in], s.name), s.name == "deepObject" && v.kind != kindObject:
		return "for which the style " + s.name + " is not defined"
	case slices.ContainsFunc(v.children, func(child *value) bool { return !child.isScalar() }):
		return "because no style is defined for nested values"
	case len(v.children) == 0 && v.placeholder == "" && v.text == "" && (v.kind != kindString || in == "path"):
		return "whose value is empty"
	}
	return ""
}

// joined writes a value that is not exploded.
func (s style) joined(v *value, escape func(string) string) string {
	if s.asJSON {
		return v.json(escape, false)
	}
	if v.isScalar() {
		return v.template(escape)
	}
	var parts []string
	for _, child := range v.children {
		if v.kind == kindObject {
			parts = append(parts, escape(child.key))
		}
		parts = append(parts, child.template(escape))
	}
	return strings.Join(parts, cmp.Or(escape(s.delimiter), ","))
}

// pairs writes a value for a query, cookie or form.
func (s style) pairs(name string, v *value, escape func(string) string) (pairs []pair) {
	if v.isScalar() || !s.explode && s.name != "deepObject" {
		return []pair{{escape(name), s.joined(v, escape)}}
	}
	for _, child := range v.children {
		key := name
		if s.name == "deepObject" {
			key += "[" + child.key + "]"
		} else if v.kind == kindObject {
			key = child.key
		}
		pairs = append(pairs, pair{escape(key), child.template(escape)})
	}
	return pairs
}

// expand writes a value for a path or header.
func (s style) expand(name string, v *value, escape func(string) string) string {
	prefix, separator := "", ","
	switch s.name {
	case "matrix":
		return ";" + joinPairs(s.pairs(name, v, escape), ";")
	case "label":
		prefix, separator = ".", "."
	}
	if !s.explode || v.isScalar() {
		return prefix + s.joined(v, escape)
	}
	var parts []string
	for _, p := range s.pairs(name, v, escape) {
		if v.kind == kindObject {
			p.value = p.name + "=" + p.value
		}
		parts = append(parts, p.value)
	}
	return prefix + strings.Join(parts, separator)
}

func escapeURL(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// escapeCookie percent-encodes a text only if a cookie cannot have it (RFC 6265, 4.1.1): few servers decode cookies.
func escapeCookie(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`",;\`, r) }) {
		return escapeURL(text)
	}
	return escapeLiteral(text)
}
