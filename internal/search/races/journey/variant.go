package journey

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
)

// Variant says how a request differs from its step, the journey's original request. A field is named by where it is, as
// "json/user/bio", "form/bio", "query/page" or "path/2". Values are encoded as in the request: as JSON, or escaped for
// a URL.
type Variant struct {
	Set  map[string]string `json:"set,omitempty"`  // An empty value removes the field.
	Vary []string          `json:"vary,omitempty"` // These fields get another value in each repetition, after Set.
	// Replace has the name of a placeholder, and the name that takes its place in the URL and the body.
	Replace [2]string `json:"replace,omitzero"`
	// Tries is how many times in a row the variant is sent before the search, to see how often the service accepts it.
	Tries int `json:"tries,omitempty"`
}

// Of returns the nth repetition of the variant of a step, counted from 1. The variant keeps only the step's status
// checks.
func (v Variant) Of(s Step, n int) Step {
	for _, name := range slices.Sorted(maps.Keys(v.Set)) {
		s = s.with(name, v.Set[name])
	}
	if from, to := "${"+v.Replace[0], "${"+v.Replace[1]; from != to {
		rename := strings.NewReplacer(from+"}", to+"}", from+"|", to+"|").Replace
		s.Request.URL, s.Request.Body = rename(s.Request.URL), []byte(rename(string(s.Request.Body)))
	}
	fields := s.fields()
	for _, name := range v.Vary {
		if value, ok := fields[name]; ok {
			s = s.with(name, vary(value, n))
		}
	}
	s.Request.Checks = slices.DeleteFunc(slices.Clone(s.Request.Checks), func(c load.Check) bool {
		return c.Kind != load.CheckStatus
	})
	return s
}

var (
	lastNumber = regexp.MustCompile(`^([^%\\]*?)(\d{1,15})(\D*)$`) // Digits may also be part of an escape.
	endOfName  = regexp.MustCompile(`@|%40|"?\]?$`)                // where vary inserts letters
)

// vary returns the nth alternative value of the same form: a larger number, a later date, or a longer name or address.
func vary(value string, n int) string {
	if value == "true" || value == "false" {
		return strconv.FormatBool(value == "false")
	}
	if parts := lastNumber.FindStringSubmatch(value); parts != nil {
		number, _ := strconv.ParseInt(parts[2], 10, 64) // At most 15 digits cannot overflow.
		return fmt.Sprintf("%s%0*d%s", parts[1], len(parts[2]), number+int64(n), parts[3])
	}
	at := endOfName.FindStringIndex(value)[0]
	return fmt.Sprintf("%s%c%c%s", value[:at], 'a'+n/26%26, 'a'+n%26, value[at:])
}

// fields returns the values of a request that can be varied, which excludes values with a placeholder.
func (s Step) fields() map[string]string {
	fields := map[string]string{}
	addPairs := func(place, text string) {
		for pair := range strings.SplitSeq(text, "&") {
			name, value, _ := strings.Cut(pair, "=")
			fields[place+name] = value
		}
	}
	path, query, _ := strings.Cut(s.Path(), "?")
	for i, part := range strings.Split(path, "/") {
		fields[fmt.Sprint("path/", i)] = part
	}
	addPairs("query/", query)
	if body := s.Request.Body; json.Valid(body) {
		addJSON(fields, "json", body)
	} else if !bytes.ContainsAny(body, "\n\"<") {
		addPairs("form/", string(body))
	}
	maps.DeleteFunc(fields, func(name, value string) bool {
		return name == "json" || value == "null" || storedText(value) == "" || strings.Contains(value, "${")
	})
	return fields
}

func addJSON(fields map[string]string, name string, value []byte) {
	var object map[string]json.RawMessage
	if json.Unmarshal(value, &object) != nil {
		fields[name] = string(value)
	}
	for key, inner := range object {
		addJSON(fields, name+"/"+key, inner)
	}
}

// storedText returns the text that a database gets for a value, or for the last element of a list.
func storedText(value string) string {
	var list []json.RawMessage
	if json.Unmarshal([]byte(value), &list) == nil {
		if len(list) == 0 {
			return ""
		}
		value = string(list[len(list)-1])
	}
	var text string
	if json.Unmarshal([]byte(value), &text) != nil {
		text, _ = url.QueryUnescape(value) // A value that is not valid is not varied.
	}
	return text
}

// with returns the step with another value of a field, or without the field if the value is empty.
func (s Step) with(field, value string) Step {
	path, query, _ := strings.Cut(s.Path(), "?")
	switch place, name, _ := strings.Cut(field, "/"); place {
	case "json":
		s.Request.Body = withMember(s.Request.Body, name, value)
	case "form":
		s.Request.Body = []byte(withPair(string(s.Request.Body), name, value))
	case "query":
		query = withPair(query, name, value)
	default:
		parts := strings.Split(path, "/")
		if i, err := strconv.ParseUint(name, 10, 16); err == nil && int(i) < len(parts) {
			parts[i] = value
		}
		path = strings.Join(parts, "/")
	}
	s.Request.URL = urlOrigin.FindString(s.Request.URL) + strings.TrimSuffix(path+"?"+query, "?")
	return s
}

// withPair sets a parameter of a query or form, or removes it if the value is empty.
func withPair(text, name, value string) string {
	pairs := slices.DeleteFunc(strings.Split(text, "&"), func(pair string) bool {
		return pair == "" || strings.HasPrefix(pair, name+"=")
	})
	if value != "" {
		pairs = append(pairs, name+"="+value)
	}
	return strings.Join(pairs, "&")
}

// withMember sets the member at a path such as "user/bio" in a JSON object, or removes it if the value is empty.
func withMember(document []byte, path, value string) []byte {
	var object map[string]json.RawMessage
	if json.Unmarshal(document, &object) != nil || object == nil {
		object = map[string]json.RawMessage{}
	}
	switch key, rest, isNested := strings.Cut(path, "/"); {
	case isNested:
		object[key] = withMember(object[key], rest, value)
	case value == "":
		delete(object, key)
	default:
		object[key] = json.RawMessage(value)
	}
	var changed bytes.Buffer
	encoder := json.NewEncoder(&changed)
	encoder.SetEscapeHTML(false) // Escaping would change placeholders.
	if encoder.Encode(object) != nil {
		return document
	}
	return bytes.TrimSpace(changed.Bytes())
}
