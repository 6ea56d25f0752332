package convert

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/redact"
)

// offer is a value in a recorded response, such as a token, that the step could extract for later requests.
type offer struct {
	field
	// place returns where the response has the value, in the syntax of the job file's key "provide". It may search a
	// whole page, so it is called only for the values that a request uses.
	place func() string
}

func offerAt(place, name, parent, value string) offer {
	return offer{field{name: name, parent: parent, value: value}, func() string { return place }}
}

const (
	uuidPattern = `[0-9a-f]{8}-[0-9a-f-]{27}`
	// maxItems is how many items of each list of a response are looked at.
	maxItems = 20
)

var (
	isTokenName = regexp.MustCompile(`(?i)token|csrf|xsrf|session|nonce|viewstate`)
	opaqueText  = regexp.MustCompile(`^[\w+-][\w+/=.:-]{15,}$`)
	wholeID     = regexp.MustCompile(`^(` + uuidPattern + `|[0-9]+)$`)
	// generatedValue matches a UUID, or at least 96 bits in hexadecimal.
	generatedValue = regexp.MustCompile(`(?i)^(` + uuidPattern + `|[0-9a-f]{24,})$`)
	hexadecimal    = regexp.MustCompile(`^[0-9a-f-]+$`)
)

// isOpaque reports whether a value looks like a token, whatever its name is.
func isOpaque(value string) bool { return opaqueText.MatchString(value) && digit.MatchString(value) }

// decodeKey returns the job file's key "decode" for a place whose values are escaped. It omits the key only for a
// hexadecimal value: any other recorded value may lack escapes just by chance.
func decodeKey(encoding, value string) string {
	if hexadecimal.MatchString(value) {
		return ""
	}
	return ", decode: " + encoding
}

func percentDecoded(value string) string {
	if plain, err := url.PathUnescape(value); err == nil {
		return plain
	}
	return value
}

// creates reports whether the request may have created something.
func (e *entry) creates() bool {
	return strings.EqualFold(e.Request.Method, http.MethodPost) && e.Response.Status < http.StatusBadRequest
}

// offersOf returns the values of a response. Among equal values, the value with the simplest place comes first.
// resource is the word in the request's path that names what it is about, such as "orders".
func offersOf(e *entry, resource string) (all []offer) {
	for _, c := range e.setCookies() {
		place := "cookie: " + quote(c.Name)
		// Also offer the decoded value: a script decodes a cookie such as XSRF-TOKEN before it copies it into a header.
		if plain := percentDecoded(c.Value); plain != c.Value || strings.EqualFold(c.Name, "XSRF-TOKEN") {
			all = append(all, offerAt(place+decodeKey("url", c.Value), c.Name, "", plain))
		}
		all = append(all, offerAt(place, c.Name, "", c.Value))
	}
	for _, h := range e.Response.Headers {
		if isTokenName.MatchString(h.Name) || strings.EqualFold(h.Name, "ETag") ||
			redact.IsSecretName(h.Name) && !strings.EqualFold(h.Name, "Set-Cookie") ||
			generatedValue.MatchString(h.Value) {
			all = append(all, offerAt("header: "+quote(h.Name), h.Name, "", h.Value))
		}
	}
	// A markup finds values in a page or, as here, in the URL of a redirect.
	return slices.Concat(all, bodyOffers(e, resource), markup{e.location(), "header: Location, "}.links())
}

func bodyOffers(e *entry, resource string) []offer {
	text := decodeContent(e.Response.Content.Text, e.Response.Content.Encoding)
	whole, place := strings.TrimSpace(text), `regex: '\S+'`
	if json.Unmarshal([]byte(text), &whole) == nil {
		place = "json: '$'"
	}
	switch {
	case wholeID.MatchString(whole) && (e.creates() || isOpaque(whole)):
		return []offer{offerAt(place, "id", resource, whole)}
	case isOpaque(whole):
		return []offer{offerAt(place, "token", resource, whole)}
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var document any
	if decoder.Decode(&document) == nil {
		return jsonOffers("", "", resource, document)
	}
	page := markup{text: text}
	if !strings.HasPrefix(whole, "<") { // not HTML, but a script, for example
		return page.fields(resource)
	}
	return slices.Concat(page.fields(resource), page.links(), page.assignments())
}

// jsonOffers returns the strings and numbers within a value of a JSON document.
func jsonOffers(pointer, name, parent string, value any) (all []offer) {
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			escaped := strings.NewReplacer("~", "~0", "/", "~1").Replace(key)
			all = append(all, jsonOffers(pointer+"/"+escaped, key, ownerName(name, parent), value[key])...)
		}
	case []any:
		for i, item := range value[:min(len(value), maxItems)] {
			all = append(all, jsonOffers(fmt.Sprintf("%s/%d", pointer, i), name, parent, item)...)
		}
	case json.Number, string:
		if pointer != "" {
			all = append(all, offerAt("json: "+quote(pointer), name, parent, fmt.Sprint(value)))
		}
	}
	return all
}
