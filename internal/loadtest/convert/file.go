package convert

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/core/load"
)

// File is a job file that is made of requests.
type File struct {
	Text []byte
	// Rows are the paths of many similar targets, for a data file with the name that the job file has for it. nil:
	// none.
	Rows     []byte
	RowsFile string
}

// job is a job file before it is written.
type job struct {
	name, target, rate string
	notes              []string
	shared             bool // the requests are workflows that share the rate
	common             []load.Header
	requests           []request // of one user, one after another, unless they share the rate
}

// request is one request of a job file.
type request struct {
	name, method, url string
	headers           []load.Header
	settings          []setting // further keys under http, in their order
	notes             []string
	pause             time.Duration
	weight            int
	data              string // file
	provides          []setting
}

// setting is a key with its value in YAML.
type setting struct{ key, value string }

// set sets a key. As in a command, the last value counts.
func (r *request) set(key, value string) {
	r.unset(key)
	r.settings = append(r.settings, setting{key, value})
}

func (r *request) unset(key string) {
	r.settings = slices.DeleteFunc(r.settings, func(s setting) bool { return s.key == key })
}

// setBody sets a body that was recorded, with what fill makes of it. A job file can have it only if it is a text.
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

// text returns the job file.
func (j *job) text() []byte {
	var out strings.Builder
	for _, note := range j.notes {
		writeNote(&out, "", note)
	}
	fmt.Fprintf(&out, "name: %s\n", quote(j.name))
	if j.target != "" {
		fmt.Fprintf(&out, "target: %s\n", quote(j.target))
	}
	load := func(indent string) {
		fmt.Fprintf(&out, "%srate: %s # adapt it, or write users: 20\n%[1]sduration: 30s\n", indent, j.rate)
	}
	if j.shared {
		load("")
	}
	out.WriteString("workflows:\n")
	if !j.shared {
		steps := len(j.requests) > 1
		name := j.requests[0].name
		if steps {
			name = "visit"
		}
		fmt.Fprintf(&out, "  - name: %s\n", quote(name))
		load("    ")
		if !steps {
			j.requests[0].write(&out, "    ")
			return []byte(out.String())
		}
		if len(j.common) > 0 {
			out.WriteString("    http:\n")
			writeHeaders(&out, "      ", j.common)
		}
		out.WriteString("    steps:\n")
	}
	for i := range j.requests {
		r, indent := &j.requests[i], "      "
		if j.shared {
			indent = "    "
		} else {
			out.WriteString("    ")
		}
		fmt.Fprintf(&out, "  - name: %s\n", quote(r.name))
		if r.weight > 1 {
			fmt.Fprintf(&out, "%sweight: %d\n", indent, r.weight)
		}
		if r.data != "" {
			fmt.Fprintf(&out, "%sdata: {file: %s}\n", indent, quote(r.data))
		}
		if !j.shared {
			indent += "  "
		}
		r.write(&out, indent)
	}
	return []byte(out.String())
}

func (r *request) write(out *strings.Builder, indent string) {
	for _, note := range r.notes {
		writeNote(out, indent, note)
	}
	fmt.Fprintf(out, "%shttp:\n", indent)
	below := indent + "  "
	if r.method != "" {
		fmt.Fprintf(out, "%smethod: %s\n", below, quote(r.method))
	}
	fmt.Fprintf(out, "%surl: %s\n", below, quote(r.url))
	writeHeaders(out, below, r.headers)
	for _, s := range r.settings {
		fmt.Fprintf(out, "%s%s: %s\n", below, s.key, s.value)
	}
	if len(r.provides) > 0 {
		fmt.Fprintf(out, "%sprovide:\n", indent)
		for _, p := range r.provides {
			fmt.Fprintf(out, "%s%s: %s\n", below, p.key, p.value)
		}
	}
	if r.pause > 0 {
		fmt.Fprintf(out, "%spause: %v\n", indent, r.pause)
	}
}

// writeNote writes a comment. A line end in it would end the comment.
func writeNote(out *strings.Builder, indent, note string) {
	line := strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r == 0x85 || r == 0x2028 || r == 0x2029 {
			return ' '
		}
		return r
	}, note)
	fmt.Fprintf(out, "%s# %s\n", indent, line)
}

// writeHeaders writes each name once, with all of its values.
func writeHeaders(out *strings.Builder, indent string, headers []load.Header) {
	if len(headers) == 0 {
		return
	}
	fmt.Fprintf(out, "%sheaders:\n", indent)
	var written []string
	for _, h := range headers {
		if slices.Contains(written, h.Name) {
			continue
		}
		written = append(written, h.Name)
		var values []string
		for _, other := range headers {
			if other.Name == h.Name {
				values = append(values, quote(other.Value))
			}
		}
		value := values[0]
		if len(values) > 1 {
			value = "[" + strings.Join(values, ", ") + "]"
		}
		fmt.Fprintf(out, "%s  %s: %s\n", indent, quote(h.Name), value)
	}
}

// plainText matches texts that need no quotes in YAML, wherever they stand.
var plainText = regexp.MustCompile(`^[A-Za-z0-9/][A-Za-z0-9/._~=?&%;+-]*(:[A-Za-z0-9/][A-Za-z0-9/._~=?&%;+-]*)*$`)

// quote returns a text in YAML.
func quote(text string) string {
	if plainText.MatchString(text) {
		return text
	}
	if strings.ContainsFunc(text, func(r rune) bool {
		return r < ' ' || r == 0x7f || r > '~' && r < 0xa1 || r > 0x2000
	}) {
		quoted, _ := json.Marshal(text) // encoding a string cannot fail
		return string(quoted)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// literal marks what would be a placeholder in a request.
func literal(text string) string { return strings.ReplaceAll(text, "${", "${!") }

// ownHeaders are set by the connection, or follow from the request.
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

// split divides a URL into a target and a path.
func split(address string) (target, path string, err error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", "", fmt.Errorf("%q: must be a URL that starts with http:// or https://", address)
	}
	target = u.Scheme + "://" + u.Host
	_, path, _ = strings.Cut(address, "://")
	if at := strings.IndexAny(path, "/?#"); at < 0 {
		path = "/"
	} else if path = path[at:]; path[0] != '/' {
		path = "/" + path
	}
	path, _, _ = strings.Cut(path, "#")
	return target, path, nil
}

var notInName = regexp.MustCompile(`[^A-Za-z0-9_-]+`)

// names makes a name for a step or workflow of its path. No two are the same.
type names map[string]bool

func (n names) of(path string) string {
	path, _, _ = strings.Cut(path, "?")
	base := strings.Trim(notInName.ReplaceAllString(path, "-"), "-")
	if base == "" {
		base = "home"
	}
	base = base[max(0, len(base)-48):]
	name := base
	for i := 2; n[name]; i++ {
		name = fmt.Sprintf("%s-%d", base, i)
	}
	n[name] = true
	return name
}

// nameOf returns the name of a job for a target.
func nameOf(target string) string {
	_, host, _ := strings.Cut(target, "://")
	return strings.Trim(notInName.ReplaceAllString(host, "-"), "-")
}
