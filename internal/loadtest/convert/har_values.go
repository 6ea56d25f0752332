package convert

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// responseValue is a value that a response of a recording has, such as a token, for the requests after it.
type responseValue struct {
	step  int
	name  string
	place string // as a job file has it under provide
	value string
	used  bool
}

// responses finds the values that responses give, where later requests repeat them.
type responses struct {
	given []responseValue
	sent  strings.Builder // a value that a request had before does not come from a response
	names map[string]bool
}

func newResponses() *responses {
	return &responses{names: map[string]bool{"sent": true, "ok": true, "failed": true}} // what workflows provide anyway
}

// fill returns a recorded text as one of a job file: what an earlier response gave is a placeholder.
func (rs *responses) fill(text string) string {
	text = literal(text)
	for i := range rs.given {
		g := &rs.given[i]
		for _, form := range []string{g.value, url.QueryEscape(g.value), url.PathEscape(g.value)} {
			if filled := replaceWord(text, form, "${"+g.name+"}"); filled != text {
				text, g.used = filled, true
			}
		}
	}
	return text
}

// replaceWord replaces a text where it is no part of a longer word.
func replaceWord(text, word, by string) string {
	var out strings.Builder
	for {
		at := strings.Index(text, word)
		if at < 0 {
			return out.String() + text
		}
		end := at + len(word)
		isWhole := (at == 0 || !isWordCharacter(text[at-1])) && (end == len(text) || !isWordCharacter(text[end]))
		out.WriteString(text[:at])
		if isWhole {
			out.WriteString(by)
		} else {
			out.WriteString(word)
		}
		text = text[end:]
	}
}

func isWordCharacter(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_'
}

// read adds the values of a response, after its request.
func (rs *responses) read(step int, e *entry) {
	fmt.Fprintln(&rs.sent, e.Request.URL, e.Request.PostData.Text, e.Request.PostData.Params, e.Request.Headers)
	for _, h := range e.Response.Headers {
		if strings.EqualFold(h.Name, "Set-Cookie") {
			for line := range strings.Lines(h.Value) {
				if c, err := http.ParseSetCookie(strings.TrimSpace(line)); err == nil {
					rs.add(step, c.Name, "cookie: "+quote(c.Name), c.Value)
				}
			}
		} else if isTokenName.MatchString(h.Name) {
			rs.add(step, h.Name, "header: "+quote(h.Name), h.Value)
		}
	}
	text := e.Response.Content.Text
	if e.Response.Content.Encoding == "base64" {
		if plain, err := base64.StdEncoding.DecodeString(text); err == nil {
			text = string(plain)
		}
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var document any
	if decoder.Decode(&document) == nil {
		rs.walk(step, "", "value", document)
		return
	}
	for _, tag := range hidden.FindAllString(text, -1) {
		name, value := hiddenName.FindStringSubmatch(tag), hiddenValue.FindStringSubmatchIndex(tag)
		if name == nil || value == nil || !isTokenName.MatchString(name[1]) {
			continue
		}
		pattern := regexp.QuoteMeta(tag[:value[2]]) + `([^"']+)`
		rs.add(step, name[1], "regex: "+quote(pattern), tag[value[2]:value[3]])
	}
}

var (
	isTokenName = regexp.MustCompile(`(?i)token|csrf|xsrf|session|nonce|viewstate`)
	hidden      = regexp.MustCompile(`(?i)<(?:input|meta)\b[^>]*>`)
	hiddenName  = regexp.MustCompile(`(?i)\bname=["']([^"']+)["']`)
	hiddenValue = regexp.MustCompile(`(?i)\b(?:value|content)=["']([^"']+)["']`)

	// isOwnValue matches what is hardly the name of one thing: a date, an address, or a text of words.
	isOwnValue = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}-[0-9]{2}([T ].*)?$|^https?://|@|\s`)
	digit      = regexp.MustCompile(`[0-9]`)
)

// maxItems is how many items of each list of a response are looked at.
const maxItems = 20

// walk adds the values of a JSON document.
func (rs *responses) walk(step int, pointer, name string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			escaped := strings.NewReplacer("~", "~0", "/", "~1").Replace(key)
			rs.walk(step, pointer+"/"+escaped, key, value[key])
		}
	case []any:
		for i, item := range value[:min(len(value), maxItems)] {
			rs.walk(step, fmt.Sprintf("%s/%d", pointer, i), name, item)
		}
	case json.Number:
		if len(value) >= 5 {
			rs.add(step, name, "json: "+quote(pointer), value.String())
		}
	case string:
		if pointer != "" {
			rs.add(step, name, "json: "+quote(pointer), value)
		}
	}
}

// add adds a value if it can only come from this response: it is long enough, and no request had it before.
func (rs *responses) add(step int, name, place, value string) {
	isLong := len(value) >= 20 || len(value) >= 8 && digit.MatchString(value) || !strings.ContainsFunc(value, isNoDigit)
	if len(value) < 5 || !isLong || isOwnValue.MatchString(value) || strings.Contains(rs.sent.String(), value) ||
		slices.ContainsFunc(rs.given, func(g responseValue) bool { return g.value == value }) {
		return
	}
	name = valueName(name)
	for unique, n := name, 2; rs.names[name]; n++ {
		name = fmt.Sprintf("%s-%d", unique, n)
	}
	rs.names[name] = true
	rs.given = append(rs.given, responseValue{step: step, name: name, place: place, value: value})
}

func isNoDigit(r rune) bool { return r < '0' || r > '9' }

// provide lets steps provide the values that later ones use. It returns what to tell the user.
func (rs *responses) provide(steps []request) string {
	count := 0
	for _, g := range rs.given {
		if g.used && g.step < len(steps) {
			steps[g.step].provides = append(steps[g.step].provides, setting{g.name, "{" + g.place + "}"})
			count++
		}
	}
	if count == 0 {
		return "No request repeats a value of an earlier response, such as a token. Some recordings have no responses."
	}
	return fmt.Sprintf("Values of earlier responses, such as tokens, are provided by their steps: %d.", count)
}
