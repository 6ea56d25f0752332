package model

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
)

// placeholder matches "${name}", with the quotes around it if it has both.
var placeholder = regexp.MustCompile(`"\$\{([\w.-]+)\}"|\$\{([\w.-]+)\}`)

// isRequestCount reports whether name is one of the request counts that every workflow provides as a value.
func isRequestCount(name string) bool { return name == "sent" || name == "ok" || name == "failed" }

// filler puts secrets, and the values of earlier workflows, into a target. It knows the forms that scenarios use: in
// the path of a URL, and in headers and JSON bodies whose values need no escapes.
type filler struct {
	secrets  []load.Value
	provided func(workflow, name string) (load.Value, bool)
	used     []load.Value // in the order of their first use
	missing  string       // the first placeholder without a value
}

// fillPlaceholders returns the target that workers must get, and the first placeholder that has no value. A target with
// an Iteration (several steps) keeps its placeholders, and gets the list of their values instead.
func fillPlaceholders(
	t load.Target, provided func(workflow, name string) (load.Value, bool),
) (filled load.Target, missing string) {
	f := &filler{secrets: t.Secrets, provided: provided}
	if t.Iteration == nil {
		filled = f.request(t)
		return f.withTokens(filled), f.missing
	}
	for _, request := range requestsOf(&t) {
		f.request(*request)
	}
	iteration := *t.Iteration
	iteration.Values, t.Iteration = f.used, &iteration
	return f.withTokens(t), f.missing
}

// withTokens adds the provided tokens that a target uses to its secrets, in the order of their names. A single request
// lists its other provided values as filled.
func (f *filler) withTokens(t load.Target) load.Target {
	byName := func(a, b load.Value) int { return strings.Compare(a.Name, b.Name) }
	for _, v := range slices.SortedFunc(slices.Values(f.used), byName) {
		if strings.HasSuffix(v.Name, ".token") || strings.HasSuffix(v.Name, ".cart") { // a cart is from a cookie
			t.Secrets = append(slices.Clip(t.Secrets), v)
		} else if t.Iteration == nil && v.Value != "" && !t.HasSecret(v.Name) {
			t.Filled = append(slices.Clip(t.Filled), v)
		}
	}
	return t
}

func (f *filler) request(t load.Target) load.Target {
	t.URL = f.replace(t.URL, false, url.QueryEscape)
	t.Headers = slices.Clone(t.Headers)
	for i := range t.Headers {
		t.Headers[i].Value = f.replace(t.Headers[i].Value, false, strings.Clone)
	}
	t.Body = []byte(f.replace(string(t.Body), t.TypedBody, strings.Clone))
	return t
}

// replace fills the placeholders of one text. With isTyped, a JSON value other than a string also replaces the quotes
// around its placeholder: "${n}" becomes 7, not "7".
func (f *filler) replace(text string, isTyped bool, encode func(string) string) string {
	if !strings.Contains(text, "${") {
		return text
	}
	return placeholder.ReplaceAllStringFunc(text, func(match string) string {
		v, ok := f.lookup(strings.Trim(match, `"${}`))
		switch {
		case !ok:
			return match
		case match[0] == '"' && !(isTyped && v.JSON):
			return `"` + encode(v.Value) + `"`
		}
		return encode(v.Value)
	})
}

// lookup returns the value of a placeholder. Names without a dot are secrets, or belong to an iteration.
func (f *filler) lookup(name string) (v load.Value, ok bool) {
	isNamed := func(v load.Value) bool { return v.Name == name }
	if i := slices.IndexFunc(f.secrets, isNamed); i >= 0 {
		v, ok = f.secrets[i], true
	} else if workflow, value, isProvided := strings.Cut(name, "."); isProvided {
		if v, ok = f.provided(workflow, value); !ok {
			f.missing = cmp.Or(f.missing, name)
		}
	}
	v.Name = name
	if ok && !slices.ContainsFunc(f.used, isNamed) {
		f.used = append(f.used, v)
	}
	return v, ok
}
