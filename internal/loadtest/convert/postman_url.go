package convert

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
)

// setAddress sets the origin and the URL of a request.
func (p *postman) setAddress(r *request, from *node) error {
	address := strings.TrimSpace(p.scope.expand(addressOf(r, from)))
	address, _, _ = strings.Cut(address, "#")
	origin, rest := cutOrigin(address)
	scheme, host, hasScheme := strings.Cut(origin, "://")
	if !hasScheme {
		scheme, host = "http", origin
	}
	if at := strings.LastIndex(host, "@"); at >= 0 {
		user, err := url.PathUnescape(host[:at])
		if err != nil {
			return fmt.Errorf("the URL's user: %w", err)
		}
		name, password, _ := strings.Cut(user, ":")
		p.setBasic(r, name, password)
		host = host[at+1:]
	}
	scheme = cmp.Or(httpSchemes[strings.ToLower(scheme)], scheme)
	if host == "" {
		return errors.New("its URL has no host")
	} else if httpSchemes[scheme] == "" && !variable.MatchString(scheme) {
		return fmt.Errorf("its URL has the scheme %s: it must be http or https", scheme)
	}
	r.origin = scheme + "://" + host
	if !hasScheme && strings.HasPrefix(host, "{{") {
		r.origin = host // the variable has the scheme, too
	}
	if !p.hasTarget { // hasTarget: the user has given a target that replaces the origin
		r.origin = p.scope.placeholders(r.origin, inOrigin, escapeLiteral)
	}
	path, query, hasQuery := strings.Cut(rest, "?")
	r.url = p.scope.placeholders(p.withPathVariables(r, path, from.field("variable")), inPath, escapeLiteral)
	if hasQuery {
		r.url += "?" + p.scope.placeholders(query, inQuery, escapeLiteral)
	}
	r.url = controlCharacter.ReplaceAllStringFunc(r.url, url.QueryEscape)
	return nil
}

var (
	httpSchemes      = map[string]string{"http": "http", "https": "https"}
	controlCharacter = regexp.MustCompile(`[\x00-\x1f\x7f]`)

	// Postman encodes only the characters that would end a name or value of the query.
	inQueryValue = strings.NewReplacer("&", "%26", "#", "%23")
	inQueryName  = strings.NewReplacer("&", "%26", "#", "%23", "=", "%3D")
)

// addressOf returns a URL as one string. If the collection gives the URL in parts, Postman uses the parts and ignores
// the field "raw".
func addressOf(r *request, from *node) string {
	if !from.is(kindObject) {
		return from.text()
	}
	raw := from.field("raw").text()
	if from.peek("host") == nil {
		return raw
	}
	address := from.field("host").joined(".")
	if auth := from.field("auth"); auth != nil {
		address = auth.field("user").text() + ":" + auth.field("password").text() + "@" + address
	}
	if protocol := from.field("protocol").text(); protocol != "" {
		address = strings.TrimSuffix(protocol, "://") + "://" + address
	}
	if port := from.field("port").text(); port != "" {
		address += ":" + port
	}
	if path := from.field("path"); path.is(kindList) {
		address += "/" + path.joined("/")
	} else if path != nil {
		address += "/" + strings.TrimPrefix(path.text(), "/")
	}
	var query []string
	for _, q := range enabled(from.field("query")) {
		text := inQueryName.Replace(q.field("key").text())
		if value := q.field("value"); value != nil {
			text += "=" + inQueryValue.Replace(value.text())
		}
		query = append(query, text)
	}
	if len(query) > 0 {
		address += "?" + strings.Join(query, "&")
	}
	from.field("hash").markRead() // a fragment is never sent
	raw, _, _ = strings.Cut(raw, "#")
	if raw != "" && strings.TrimRight(raw, "/?") != strings.TrimRight(address, "/?") {
		r.note("not taken over: url.raw, which differs from the parts of the URL that Postman uses")
	}
	return address
}

// withPathVariables replaces the segments of a path that are written like :id or :id.json.
func (p *postman) withPathVariables(r *request, path string, variables *node) string {
	defined := byKey(variables)
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		name, _, _ := strings.Cut(segment, ".")
		if len(name) < 2 || name[0] != ':' {
			continue
		}
		if value := valueOfEntry(defined[name[1:]]); value != "" {
			segments[i] = p.scope.expand(value) + segment[len(name):]
		} else {
			r.note("not taken over: %s in the URL, which has no value", name)
		}
	}
	return strings.Join(segments, "/")
}
