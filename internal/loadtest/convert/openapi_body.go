package convert

import (
	"cmp"
	"slices"
	"strings"
)

const (
	typeJSON      = "application/json"
	typeForm      = "application/x-www-form-urlencoded"
	typeMultipart = "multipart/form-data"
)

// bareType returns a media type without its parameters.
func bareType(mediaType string) string {
	mediaType, _, _ = strings.Cut(mediaType, ";")
	return strings.ToLower(strings.TrimSpace(mediaType))
}

func isJSON(mediaType string) bool {
	t := bareType(mediaType)
	return strings.HasSuffix(t, "/json") || strings.HasSuffix(t, "+json") || t == "*/*" || t == "application/*"
}

// preference orders media types: JSON, then forms, then the others.
func preference(mediaType string) int {
	t := bareType(mediaType)
	return slices.Index([]bool{t == typeJSON, isJSON(t), t == typeForm, t == typeMultipart, true}, true)
}

// addBody converts a request body of OpenAPI 3, even if it is optional, and adds it to r. Here and below, node.markRead
// marks a part of the API description as handled, and request.note tells the user what was not converted.
func (a *api) addBody(r *request, body *node) {
	content := body.field("content").fields()
	if len(content) == 0 {
		return
	}
	body.field("required").markRead()
	media := slices.MinFunc(content, func(x, y *node) int { return preference(x.key) - preference(y.key) })
	want := a.goalOf(media)
	if t := bareType(media.key); t != typeForm && t != typeMultipart {
		a.addDocument(r, media.key, want)
		return
	}
	v := a.generate(r, "the body", want)
	if v == nil {
		return
	}
	if v.kind != kindObject {
		r.note("not taken over: the body, a form whose schema is not an object")
		return
	}
	f := form{isMultipart: bareType(media.key) == typeMultipart}
	for _, field := range v.children {
		encoding := media.field("encoding").field(field.key)
		s := styleOf("form", encoding)
		contentType, _, _ := strings.Cut(encoding.field("contentType").text(), ",")
		f.add(r, field, s, encoding.peek("style") != nil || encoding.peek("explode") != nil, contentType)
	}
	f.finish(r)
}

// addDocument adds a body that is not a form. want has the schemas and examples from which the body is generated.
func (a *api) addDocument(r *request, mediaType string, want goal) {
	all := a.flatten(want.schemas)
	examples := slices.Concat(want.examples, examplesOf(all))
	hasText := slices.ContainsFunc(examples, func(n *node) bool { return n.kind == kindString })
	leaveOut := func() {
		r.note("not taken over: a body of the type %s, for which the description has no example that can be sent",
			mediaType)
		for _, schema := range want.schemas {
			schema.markRead()
		}
	}
	switch {
	case len(want.schemas)+len(examples) == 0, !isJSON(mediaType) && !hasText && bareType(mediaType) != "text/plain":
		leaveOut()
		return
	case !isJSON(mediaType) && hasText && typeNames(all)[0] != "string":
		// The example is the serialized document, such as XML, and the schema describes what it contains.
		r.note("not taken over: the schema of the body. Its example is sent unchecked")
		for _, schema := range want.schemas {
			schema.markRead()
		}
		want = goal{examples: slices.DeleteFunc(examples, func(n *node) bool { return n.kind != kindString })}
	}
	v := a.generate(r, "the body", want)
	if strings.Contains(mediaType, "*") && isJSON(mediaType) {
		mediaType = strings.Replace(strings.Replace(mediaType, "*+", "", 1), "*/*", "application/*", 1)
		mediaType = strings.Replace(mediaType, "*", "json", 1)
	}
	switch {
	case v == nil:
		return
	case v.isFile, !isJSON(mediaType) && !v.isScalar(), strings.Contains(mediaType, "*"):
		leaveOut()
		return
	case !isJSON(mediaType):
		r.set("body", quote(v.template(escapeLiteral)))
	case v.isScalar():
		r.set("body", quote(v.json(escapeLiteral, false)))
	default:
		r.set("json", v.json(escapeLiteral, true))
		if mediaType == typeJSON {
			return
		}
	}
	r.addCheckedHeader("Content-Type", escapeLiteral(mediaType))
}

// addSwaggerBody adds the parameters of Swagger that are in the body: one document, or the fields of a form.
func (a *api) addSwaggerBody(r *request, operation *node, parameters []*node) {
	var types []string
	for _, t := range cmp.Or(operation.field("consumes"), a.root.field("consumes")).items() {
		types = append(types, t.scalar)
	}
	f := form{isMultipart: slices.ContainsFunc(types, func(t string) bool { return bareType(t) == typeMultipart }) &&
		!slices.ContainsFunc(types, func(t string) bool { return bareType(t) == typeForm })}
	in := parameters[0].peekText("in")
	for i, p := range parameters {
		if p.peekText("in") != in || in == "body" && i > 0 {
			r.note("not taken over: the parameter %s, because a request has only one body",
				p.markRead().peekText("name"))
			continue
		}
		p.field("in").markRead()
		p.field("required").markRead()
		name := p.field("name").text()
		if in == "body" {
			slices.SortStableFunc(types, func(x, y string) int { return preference(x) - preference(y) })
			a.addDocument(r, append(types, typeJSON)[0], a.goalOf(p))
		} else if v := a.generate(r, "the field "+name, goal{schemas: []*node{p}}); v != nil {
			v.key, f.isMultipart = name, f.isMultipart || v.isFile
			f.add(r, v, collectionStyle("form", p), true, "")
		}
	}
	if in != "body" {
		f.finish(r)
	}
}

// form collects the fields of a body.
type form struct {
	isMultipart bool
	parts       []part
}

// add adds a field: see "Encoding Object" in the specification. Without an explicit style, each item of a list is a
// field of its own, and an object is written in JSON.
func (f *form) add(r *request, field *value, s style, hasStyle bool, contentType string) {
	values := []*value{field}
	if field.kind == kindList {
		values = field.children
	}
	if slices.ContainsFunc(values, func(v *value) bool { return v.isFile }) {
		r.note("not taken over: the file %s. Add it under multipart, as %[1]s: {file: PATH}", field.key)
		return
	}
	if hasStyle {
		if problem := s.problem("query", field); problem != "" {
			r.note("not taken over: the field %s, %s", field.key, problem)
			return
		}
		for _, p := range s.pairs(field.key, field, escapeLiteral) {
			f.parts = append(f.parts, part{p.name, quote(p.value)})
		}
		return
	}
	if isJSON(contentType) {
		values = []*value{field}
	} else if contentType != "" && (!field.isScalar() || strings.Contains(contentType, "*")) {
		r.note("not taken over: the type %s of the field %s", contentType, field.key)
		contentType = ""
	}
	for _, v := range values {
		text, partType := v.template(escapeLiteral), contentType
		if !v.isScalar() || isJSON(contentType) {
			text, partType = v.json(escapeLiteral, false), cmp.Or(contentType, typeJSON)
		}
		text = quote(text)
		if f.isMultipart && partType != "" {
			text = "{text: " + text + ", type: " + quote(partType) + "}"
		}
		f.parts = append(f.parts, part{field.key, text})
	}
}

func (f *form) finish(r *request) {
	switch {
	case len(f.parts) == 0:
		r.note("not taken over: the body, a form without a field that can be sent")
	case f.isMultipart:
		r.setParts(f.parts)
	default:
		r.setForm(f.parts)
	}
}
