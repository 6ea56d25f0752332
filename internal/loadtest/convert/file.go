package convert

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/redact"
	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
)

// File is a job file that was converted from a source of requests, such as an OpenAPI description.
type File struct {
	Text []byte
	// Rows is the content of a data file with the paths of many similar targets, or nil. The job file refers to it by
	// the name RowsFile.
	Rows     []byte
	RowsFile string
	Secrets  []Secret // in the order of their first use
}

// job is a job file before it is written.
type job struct {
	name, target, rate string
	notes              []string
	sharesRate         bool              // the requests are workflows that share the rate
	commonHeaders      []load.Header     // the headers that all steps share
	requests           []request         // the steps of one user, unless they share the rate
	leftOut            int               // requests at the end for which the job has no room
	firstLeftOut       string            // the name of the first of these requests
	variables          redact.Variables  // for the credentials of the source
	knownSecrets       []redact.Variable // values that the source names as secrets
	hasExamples        bool              // The values are examples from an API description, not from recorded requests.
}

// leaveOut counts a request that is not converted because the job is full.
func (j *job) leaveOut(name string) {
	j.leftOut++
	j.firstLeftOut = cmp.Or(j.firstLeftOut, name)
}

// limitRequests keeps the first count requests, and adds a note that says how many were left out.
func (j *job) limitRequests(count int) {
	if more := len(j.requests) - count; more > 0 {
		j.leftOut, j.firstLeftOut, j.requests = j.leftOut+more, j.requests[count].name, j.requests[:count]
	}
	if j.leftOut > 0 {
		j.notes = append(j.notes, fmt.Sprintf("Left out: the last %d requests, from %s on. A job has at most %d.",
			j.leftOut, j.firstLeftOut, count))
	}
}

// file returns the job file. With a target, all requests go there.
func (j *job) file(target string) (*File, error) {
	if target != "" {
		if err := j.setTarget(target); err != nil {
			return nil, err
		}
	}
	for i := range j.requests {
		if r := &j.requests[i]; r.origin != j.target {
			r.url = r.origin + r.url
		}
	}
	j.removeSecrets()
	secrets := j.secrets()
	text := j.text()
	if len(text) > yamlfile.MaxBytes {
		return nil, fmt.Errorf("%w: the job file would have %d bytes, and may have %d MiB", errTooLarge, len(text),
			yamlfile.MaxBytes>>20)
	}
	return &File{Text: text, Secrets: secrets}, nil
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
	if j.sharesRate {
		load("")
	}
	out.WriteString("workflows:\n")
	if !j.sharesRate {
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
		if len(j.commonHeaders) > 0 {
			out.WriteString("    http:\n")
			writeHeaders(&out, "      ", j.commonHeaders)
		}
		out.WriteString("    steps:\n")
	}
	for i := range j.requests {
		r, indent := &j.requests[i], "      "
		if j.sharesRate {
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
		if !j.sharesRate {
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
	if r.method != "" && (r.method != "GET" || r.impliesPost()) {
		fmt.Fprintf(out, "%smethod: %s\n", below, quote(r.method))
	}
	fmt.Fprintf(out, "%surl: %s\n", below, quote(r.url))
	writeHeaders(out, below, r.headers)
	for _, s := range r.settings {
		fmt.Fprintf(out, "%s%s: %s\n", below, s.key, s.value)
	}
	if r.status != "" {
		fmt.Fprintf(out, "%schecks: {status: %s}\n", indent, r.status)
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

// writeNote writes a YAML comment, and breaks a long comment after its commas. Line ends and other control characters
// become spaces, because a line end would end the comment.
func writeNote(out *strings.Builder, indent, note string) {
	line := strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return ' '
		}
		return r
	}, note)
	const width = 120
	current := indent + "# "
	for i, part := range strings.SplitAfter(line, ", ") {
		if i > 0 && len(current) > width/2 && len(current)+len(part) > width {
			out.WriteString(strings.TrimRight(current, " ") + "\n")
			current = indent + "#   "
		}
		current += part
	}
	out.WriteString(current + "\n")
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

// quote returns a text as a YAML scalar, in quotes if it needs them.
func quote(text string) string {
	if plainText.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	if strings.ContainsFunc(text, func(r rune) bool {
		return r < ' ' || r == 0x7f || r > '~' && r < 0xa1 || r > 0x2000
	}) {
		return jsonString(text)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// notInYAML matches the characters that JSON allows in a string, and YAML only as an escape.
var notInYAML = regexp.MustCompile(`[\x{7f}-\x{9f}\x{feff}\x{fffe}\x{ffff}]`)

func unicodeEscape(character string) string {
	r, _ := utf8.DecodeRuneInString(character)
	return fmt.Sprintf(`\u%04x`, r)
}

// escapeLiteral escapes text that would otherwise be a placeholder in a request.
func escapeLiteral(text string) string { return strings.ReplaceAll(text, "${", "${!") }
