package convert

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/core/load"
)

// request is one request of a job file.
type request struct {
	name, method string
	origin       string // scheme and host; "" means the job's target
	url          string // starts with a slash
	headers      []load.Header
	settings     []setting // further keys under http, in their order
	parts        []part    // the fields of the setting "form" or "multipart"
	notes        []string  // comments for the job file
	pause        time.Duration
	status       string    // the statuses that are expected, in YAML; "": any under 400
	weight       int       // the request's relative frequency; written only if above 1
	data         string    // name of the data file
	provides     []setting // the values that later steps take from the response
}

// setting is a key with its value in YAML.
type setting struct{ key, value string }

// set sets a key. As with the flags of a command line, the last value wins.
func (r *request) set(key, value string) {
	r.unset(key)
	r.settings = append(r.settings, setting{key, value})
}

func (r *request) unset(key string) {
	r.settings = slices.DeleteFunc(r.settings, func(s setting) bool { return s.key == key })
}

// setBody sets a recorded body, after fill has converted it to job file text. A body that is not UTF-8 cannot be
// inlined, and gets a comment instead.
func (r *request) setBody(body string, fill func(string) string) {
	if utf8.ValidString(body) {
		r.set("body", quote(fill(body)))
		return
	}
	r.note("not taken over: a body of %d bytes that is not text. Save it as a file, and write body_file: FILE",
		len(body))
}

func (r *request) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

// ownHeaders are the headers that the HTTP client sets itself, so a job file must not have them.
var ownHeaders = []string{
	"Content-Length", "Transfer-Encoding", "Trailer", "Connection", "Upgrade", "Keep-Alive", "Proxy-Connection", "TE",
}

// addHeader adds a header, unless the connection sets it.
func (r *request) addHeader(name, value string) {
	isOwn := func(own string) bool { return strings.EqualFold(own, name) }
	if name != "" && name[0] != ':' && !slices.ContainsFunc(ownHeaders, isOwn) { // HTTP/2 has names like :authority
		r.headers = append(r.headers, load.Header{Name: name, Value: value})
	}
}

// addCheckedHeader adds a header, or says why a job cannot have it.
func (r *request) addCheckedHeader(name, value string) {
	with := load.Target{Headers: append(slices.Clip(r.headers), load.Header{Name: name, Value: value})}
	count := len(r.headers)
	if err := with.ValidateContent(); err == nil {
		r.addHeader(name, value)
	}
	if len(r.headers) == count {
		r.note("not taken over: the header %q, which is invalid, too long, or set by the connection", name)
	}
}

// header returns the value of a header; "" if there is none.
func (r *request) header(name string) string {
	for _, h := range r.headers {
		if strings.EqualFold(h.Name, name) {
			return h.Value
		}
	}
	return ""
}

// hasFalseFormType reports whether a body is declared as a form, but is not a form. curl -d declares every body as a
// form, and the job would then percent-encode the values of its placeholders.
func (r *request) hasFalseFormType(body string) bool {
	return strings.Contains(r.header("Content-Type"), "x-www-form-urlencoded") && !formBody.MatchString(body)
}

func (r *request) removeHeader(name string) {
	r.headers = slices.DeleteFunc(r.headers, func(h load.Header) bool { return strings.EqualFold(h.Name, name) })
}

// noteList adds a comment that lists names, each once, unless there are none.
func (r *request) noteList(title string, names []string) {
	slices.Sort(names)
	if len(names) > 0 {
		r.note("%s: %s", title, strings.Join(slices.Compact(names), ", "))
	}
}

// impliesPost reports whether the job would send the request by POST if it had no method.
func (r *request) impliesPost() bool {
	return slices.ContainsFunc(r.settings, func(s setting) bool {
		return slices.Contains([]string{"body", "json", "form", "multipart", "body_file"}, s.key)
	})
}
