package convert

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/redact"
)

// responseValue is a value in a recorded response, such as a token, that later requests may repeat.
type responseValue struct {
	offer                  // the field with the value, and its place in the response
	step            int    // the index of the step that got the response
	placeholderName string // the name of the placeholder; empty until a request uses the value
}

// reference is an ID with the kind of thing that it identifies: a user, an order and a product may all have the ID 1.
type reference struct{ entity, value string }

// responses collects the values in recorded responses, and finds where later requests repeat them.
type responses struct {
	given []*responseValue // all kept values, in the order of their responses
	// distinct has the values that are so distinctive that any later occurrence in a request must come from their
	// response.
	distinct map[string]*responseValue
	// tokens has shorter or plainer values, which match only in a request's credentials.
	tokens map[string]*responseValue
	// ids has the IDs, which match only where a request names the same entity. An entry is nil if a request had the ID
	// before any response.
	ids      map[reference]*responseValue
	sent     strings.Builder // The requests so far. A value that they had does not come from a response.
	names    map[string]bool // the names of placeholders that are taken
	provided map[int]int     // the number of used values, by step
}

func newResponses() *responses {
	return &responses{
		distinct: map[string]*responseValue{}, tokens: map[string]*responseValue{}, ids: map[reference]*responseValue{},
		names:    map[string]bool{"sent": true, "ok": true, "failed": true}, // Workflows provide these anyway.
		provided: map[int]int{},
	}
}

// find returns the response's value that a field of a request repeats, or nil.
func (rs *responses) find(f field) *responseValue {
	if v := rs.distinct[f.value]; v != nil {
		return v
	}
	if v := rs.tokens[f.value]; v != nil && f.isCredential() {
		return v
	}
	if !f.mayIdentify() {
		return nil
	}
	id := reference{entityOf(f.name, f.parent), f.value}
	if _, known := rs.ids[id]; !known {
		rs.ids[id] = nil
	}
	return rs.ids[id]
}

// gave reports whether a value was in a response, as a distinctive value or a token.
func (rs *responses) gave(value string) bool {
	return rs.distinct[value] != nil || rs.tokens[value] != nil
}

// resembling returns the latest ID from a response that equals the value of f, even if it identifies another kind of
// entity. It returns nil if there is none, or if f does not look like an ID.
func (rs *responses) resembling(f field) *responseValue {
	if !isIDName(f.name) && (!f.inPath || strings.ContainsFunc(f.value, isNoDigit)) {
		return nil
	}
	for _, v := range slices.Backward(rs.given) {
		if v.value == f.value && isIDName(v.name) {
			return v
		}
	}
	return nil
}

// placeholder returns the ${name} that stands for a value, or false if its step already provides the maximum number of
// values.
func (rs *responses) placeholder(v *responseValue) (string, bool) {
	if v.placeholderName == "" {
		if rs.provided[v.step] == load.MaxProvides {
			return "", false
		}
		base := v.name
		entity := singularEntity(v.name, v.parent)
		if isIDName(v.name) && len(redact.Words(v.name)) == 1 && entity != "" {
			base = entity + "_" + strings.TrimPrefix(v.name, "_")
		}
		base = cmp.Or(valueName(base), "value")
		base = base[:min(len(base), maxNameLength)]
		v.placeholderName = base
		for n := 2; rs.names[v.placeholderName]; n++ {
			v.placeholderName = fmt.Sprintf("%s-%d", base, n)
		}
		rs.names[v.placeholderName] = true
		rs.provided[v.step]++
	}
	return "${" + v.placeholderName + "}", true
}

// allSubstitutions returns a substitution for each distinctive value, which is replaced wherever it occurs.
func (rs *responses) allSubstitutions() (all []substitution) {
	for _, v := range rs.given {
		if rs.distinct[v.value] == v {
			all = append(all, substitution{v.value, func() (string, bool) { return rs.placeholder(v) }})
		}
	}
	return all
}

// read adds the values of a response, after its request.
func (rs *responses) read(step int, e *entry) {
	_, address := cutOrigin(e.Request.URL)
	body, resource := e.body(), resourceOf(address)
	fmt.Fprintln(&rs.sent, e.Request.URL, body, e.Request.PostData.Params, e.Request.Headers)
	for _, f := range slices.Concat(urlFields(address), bodyFields(body, resource)) {
		fmt.Fprintln(&rs.sent, f.value)
	}
	for _, o := range offersOf(e, resource) {
		// A database may reuse the ID of a deleted record, so an ID in the response to a creation replaces an equal ID.
		isNew := e.creates() && entityOf(o.name, o.parent) == entityOf("", resource) &&
			!slices.Contains(strings.Split(address, "/"), o.value)
		rs.add(&responseValue{offer: o, step: step}, isNew)
	}
}

var (
	// nonTokenPattern matches values that are unlikely to be IDs or tokens: a date, a URL, a mail address, or several
	// words.
	nonTokenPattern = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}-[0-9]{2}([T ].*)?$|^https?://|@|\s`)
	digit           = regexp.MustCompile(`[0-9]`)
)

// add keeps a value of a response if it is distinctive enough that a later request with the same value has probably
// taken it from this response.
func (rs *responses) add(v *responseValue, isNew bool) {
	if v.value == "" || len(v.value) > load.MaxValue || rs.distinct[v.value] != nil {
		return
	}
	const minToken = 8 // A shorter value, such as "admin", may also be a name.
	isNumber := !strings.ContainsFunc(v.value, isNoDigit)
	isLong := len(v.value) >= 20 || len(v.value) >= 8 && digit.MatchString(v.value) || len(v.value) >= 5 && isNumber
	isToken := rs.tokens[v.value] == nil &&
		(len(v.value) >= minToken && !strings.Contains(v.value, " ") || redact.IsSecretName(v.name))
	id := reference{entityOf(v.name, v.parent), v.value}
	earlier, isKnown := rs.ids[id]
	isNew = isNew && (earlier == nil || earlier.step != v.step)
	switch {
	case isLong && !nonTokenPattern.MatchString(v.value) && !strings.Contains(rs.sent.String(), v.value):
		rs.distinct[v.value] = v
	case isIDName(v.name) && id.entity != "" && v.value != "0" && (!isKnown || isNew) &&
		(isNumber || !strings.Contains(rs.sent.String(), v.value)):
		rs.ids[id] = v
	case isToken && !strings.Contains(rs.sent.String(), v.value):
		rs.tokens[v.value] = v
	default:
		return
	}
	rs.given = append(rs.given, v)
}

func isNoDigit(r rune) bool { return r < '0' || r > '9' }

// provideValues makes steps provide the values that later steps use. It returns what to tell the user.
func (rs *responses) provideValues(steps []request) string {
	count := 0
	for _, v := range rs.given {
		if v.placeholderName != "" {
			steps[v.step].provides = append(steps[v.step].provides, setting{v.placeholderName, "{" + v.place() + "}"})
			count++
		}
	}
	if count == 0 {
		return "No request repeats a value of an earlier response, such as a token. Some recordings have no responses."
	}
	return fmt.Sprintf("Values of earlier responses, such as IDs and tokens, are provided by their steps: %d.", count)
}
