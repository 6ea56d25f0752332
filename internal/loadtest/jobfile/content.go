package jobfile

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
)

// bodyContent is a request body that the job file gives in a form that needs conversion, such as JSON or form fields.
type bodyContent struct {
	target *load.Target
	form   contentForm
}

type contentForm int

const (
	asJSON contentForm = iota
	asForm
	asMultipart
	asFile
)

// credentials are the value of an Authorization header.
type credentials struct {
	target *load.Target
	scheme string // "Basic" or "Bearer"
}

// compressed is a target whose responses may be compressed.
type compressed load.Target

// addImpliedHeader notes a header that follows from another key of the job file, as Content-Type follows from json. If
// name is empty, value is the implied HTTP method. A header that the job file states takes precedence; if its value is
// empty, the header is not sent at all.
func (r *reader) addImpliedHeader(name, value string) {
	r.implied = append(r.implied, load.Header{Name: name, Value: value})
}

// addImplied adds the headers and the method that the keys of a request imply. path is the path of the request's
// workflow in the job file.
func (r *reader) addImplied(path string, t *load.Target) {
	for _, h := range r.implied {
		if h.Name == "" {
			if !r.has(path + ".http.method") {
				t.Method = h.Value
			}
			continue
		}
		isSame := func(own load.Header) bool { return strings.EqualFold(own.Name, h.Name) }
		if own := slices.IndexFunc(t.Headers, isSame); own < 0 {
			t.Headers = append(t.Headers, h)
		} else if t.Headers[own].Value == "" {
			t.Headers = slices.Delete(t.Headers, own, own+1)
		}
	}
	r.implied = nil
	if len(t.RedirectHosts) > 0 && t.Redirects == 0 && !r.has(path+".http.redirects") {
		t.Redirects = usualRedirects
	}
}

// usualRedirects is the redirect limit of a request that names hosts for redirects, but no limit. It suffices to log in
// at another host and to come back.
const usualRedirects = 10

// body reads the body of a request.
func (r *reader) body(path string, n yamlfile.Node, to bodyContent) (err error) {
	if len(to.target.Body)+len(to.target.Uploads) > 0 {
		return n.Errorf(path, "there is another body: write one of body, json, form, multipart and body_file")
	}
	var kind string
	switch to.form {
	case asJSON:
		kind = "application/json"
		to.target.Body, to.target.TypedBody, err = jsonText(path, n)
	case asForm:
		kind = "application/x-www-form-urlencoded"
		to.target.Body, err = r.form(path, n)
	case asMultipart:
		kind, err = r.multipart(path, n, to.target)
	case asFile:
		text, isText := n.Text()
		if !isText {
			return n.Errorf(path, "must be the path of a file")
		}
		kind = typeOf(text)
		err = r.sendFile(path, n, text, load.MaxBody, bodyWriter{to.target})
	}
	r.addImpliedHeader("", http.MethodPost)
	r.addImpliedHeader("Content-Type", kind)
	return err
}

// escapeIfBinary escapes each "${" in a binary file, such as a picture, so that it is not read as a placeholder.
func escapeIfBinary(data []byte) []byte {
	if utf8.Valid(data) {
		return data
	}
	return bytes.ReplaceAll(data, []byte("${"), []byte("${!"))
}

// jsonText converts a value of the job file to JSON. A string that already contains a JSON object or array is taken as
// it is. typed reports that the value was converted, so that values inserted for its placeholders keep their JSON
// types.
func jsonText(path string, n yamlfile.Node) (body []byte, typed bool, err error) {
	text, isText := n.Text()
	if start := strings.TrimSpace(text); isText && (strings.HasPrefix(start, "{") || strings.HasPrefix(start, "[")) {
		return []byte(text), false, nil
	}
	data, err := n.JSON()
	if mistake, ok := errors.AsType[*Error](err); ok {
		mistake.Key = strings.TrimSuffix(join(path, mistake.Key), ".")
	}
	return data, true, err
}

// placeholder matches ${...}, whose value is encoded when it is inserted.
var placeholder = regexp.MustCompile(`\$\{[^}]*\}`)

// form encodes a mapping of names to strings as the body of a URL-encoded form.
func (r *reader) form(path string, n yamlfile.Node) ([]byte, error) {
	var fields []load.Header
	if err := r.headers(path, n, &fields); err != nil {
		return nil, err
	}
	var out strings.Builder
	for i, f := range fields {
		if i > 0 {
			out.WriteByte('&')
		}
		out.WriteString(queryEscaped(f.Name) + "=" + queryEscaped(f.Value))
	}
	return []byte(out.String()), nil
}

// queryEscaped encodes a text for a form, except for its placeholders.
func queryEscaped(text string) string {
	var out strings.Builder
	at := 0
	for _, found := range placeholder.FindAllStringIndex(text, -1) {
		out.WriteString(url.QueryEscape(text[at:found[0]]) + text[found[0]:found[1]])
		at = found[1]
	}
	return out.String() + url.QueryEscape(text[at:])
}

// typeOf returns the content type of a file by its name.
func typeOf(name string) string {
	kind := mime.TypeByExtension(filepath.Ext(name))
	if kind == "" {
		return "application/octet-stream"
	}
	return kind
}

// authorize adds the header of basic or bearer authentication.
func (r *reader) authorize(text string, to credentials) error {
	if to.scheme == "Basic" && !strings.Contains(text, ":") {
		return errors.New("must be USER:PASSWORD")
	}
	// Credentials with a value that is not known yet are encoded when they are sent: see load.Target.Fill.
	isLater := func(found string) bool { return !r.environment.isVariable(found[len("${"):]) }
	if to.scheme == "Basic" && !slices.ContainsFunc(placeholder.FindAllString(text, -1), isLater) {
		inserted, secret, err := r.environment.expandVariables(text)
		if err != nil {
			return err
		}
		text = base64.StdEncoding.EncodeToString([]byte(inserted))
		if secret {
			text = r.environment.addDerivedSecret(text)
		}
	}
	if slices.ContainsFunc(r.implied, func(h load.Header) bool { return h.Name == "Authorization" }) {
		return errors.New("write one of basic and bearer")
	}
	r.addImpliedHeader("Authorization", to.scheme+" "+text)
	return nil
}

// conditions is the destination for one kind of response check, such as the checks of headers.
type conditions struct {
	target *load.Target
	kind   load.CheckKind
}

// responseChecks reads the response checks of one kind. For JSON and header checks, n maps names to expected values.
// For other kinds, n is a string or a list of strings.
func (r *reader) responseChecks(path string, n yamlfile.Node, to conditions) error {
	add := func(name, want string) {
		to.target.Checks = append(to.target.Checks, load.Check{Kind: to.kind, Name: name, Want: want})
	}
	if to.kind == load.CheckJSON || to.kind == load.CheckHeader {
		var wanted []load.Header
		err := r.headers(path, n, &wanted)
		for _, w := range wanted {
			add(w.Name, w.Value)
		}
		return err
	}
	items, isList := n.Items()
	if !isList {
		items = []yamlfile.Node{n}
	}
	if to.kind == load.CheckStatus && isList { // a list of statuses is one check that accepts any of them
		add("", joined(items))
		return nil
	}
	for _, item := range items {
		text, isText := item.Text()
		if !isText {
			return item.Errorf(path, "must be a text, or a list of texts")
		}
		if to.kind == load.CheckTime {
			limit, err := parseDuration(text)
			if err != nil {
				return item.Errorf(path, "%q: %v", text, err)
			}
			text = limit.String()
		}
		if to.kind == load.CheckNoJSON {
			add(text, "")
			continue
		}
		add("", text)
	}
	return nil
}

// joined joins a list of texts with commas.
func joined(items []yamlfile.Node) string {
	var all []string
	for _, item := range items {
		text, _ := item.Text()
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// parseVersion parses "2", "1.1", "HTTP/2" and "h2".
func parseVersion(text string) (load.HTTPVersion, error) {
	plain := strings.TrimSuffix(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "http/"), ".0")
	for v := load.HTTPAuto; v <= load.HTTP2; v++ {
		if plain == v.String() || v == load.HTTP2 && plain == "h2" {
			return v, nil
		}
	}
	return 0, fmt.Errorf("must be %v, %v or %v", load.HTTPAuto, load.HTTP1, load.HTTP2)
}
