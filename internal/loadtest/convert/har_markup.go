package convert

import (
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/redact"
)

// markup is a page or a URL of a response, from which a job takes values by regular expressions.
type markup struct {
	text string
	keys string // what precedes "regex:" in the job file's entry for a value, such as "header: Location, "
}

// pattern is a regular expression for a value and its surroundings, without groups.
type pattern struct{ before, value, after string }

func (p pattern) String() string { return p.before + "(" + p.value + ")" + p.after }

const (
	// maxMatches is how many tags, parameters and assignments of a page are looked at. Package regexp allows no higher
	// repeat count, which selecting needs to skip earlier matches.
	maxMatches = 1000
	// idPattern matches a UUID or a number as a segment of a link.
	idPattern      = `(` + uuidPattern + `|[0-9]+)(?:[/"'?#]|$)`
	parameterValue = `[^&"'#<>\\\s]+`
	assignedValue  = `[\w+/=.:-]{8,}`
)

var (
	fieldTag      = regexp.MustCompile(`(?i)<(?:input|meta)\b[^>]*>`)
	fieldName     = regexp.MustCompile(`(?i)\s(name=["']([^"']+)["'])`)
	fieldValue    = regexp.MustCompile(`(?i)\s((?:value|content)=["'])([^"']+)["']`)
	linkedID      = regexp.MustCompile(`/([A-Za-z_-]+)/` + idPattern)
	linkParameter = regexp.MustCompile(`[?&;]([\w-]+)=(` + parameterValue + `)`)
	assignment    = regexp.MustCompile(`\b([\w-]+)["']?\s*[:=]\s*["'](` + assignedValue + `)["']`)
	// destination matches the target of a form or a link, up to what may be an ID or a token.
	destination = regexp.MustCompile(`\b(?:action|href)=["'][A-Za-z/_.-]+["'?]?`)
)

// fields returns the tokens and IDs in input and meta tags. Each is an offer: a value that later requests may use.
func (m markup) fields(resource string) (all []offer) {
	for _, at := range fieldTag.FindAllStringIndex(m.text, maxMatches) {
		tag := m.text[at[0]:at[1]]
		n, v := fieldName.FindStringSubmatchIndex(tag), fieldValue.FindStringSubmatchIndex(tag)
		if n == nil || v == nil || !utf8.ValidString(tag[n[2]:n[3]]) {
			continue
		}
		f := field{name: tag[n[4]:n[5]], parent: resource, value: html.UnescapeString(tag[v[4]:v[5]])}
		if !isTokenName.MatchString(f.name) && !isIDName(f.name) && !isOpaque(f.value) {
			continue
		}
		name, p := regexp.QuoteMeta(tag[n[2]:n[3]]), pattern{before: `\s` + tag[v[2]:v[3]], value: `[^"']+`}
		if n[0] < v[0] {
			p.before = name + `[^>]*?` + p.before
		} else {
			p.after = `[^>]*` + name
		}
		all = append(all, m.offer(f, p, at[0]+v[4], decodeKey("html", f.value)))
	}
	return all
}

// links returns the IDs and tokens in the URLs of the text. For paths such as /orders/7, it returns the first and the
// last ID of each entity ("orders"). For queries, it returns the parameters that look like IDs or tokens.
func (m markup) links() (all []offer) {
	var entities []string
	for _, link := range linkedID.FindAllStringSubmatch(m.text, -1) {
		if !slices.Contains(entities, link[1]) && len(entities) < load.MaxProvides/2 {
			entities = append(entities, link[1])
		}
	}
	for _, entity := range entities {
		for _, lead := range []string{"", "(?s).*"} {
			expression := lead + "/" + entity + "/" + idPattern
			id := regexp.MustCompile(expression).FindStringSubmatch(m.text)[1]
			all = append(all, offerAt(m.keys+"regex: "+quote(expression), "id", entity, id))
		}
	}
	for _, at := range linkParameter.FindAllStringSubmatchIndex(m.text, maxMatches) {
		f := field{name: m.text[at[2]:at[3]], value: percentDecoded(m.text[at[4]:at[5]])}
		if isTokenName.MatchString(f.name) || redact.IsSecretName(f.name) || isIDName(f.name) || isOpaque(f.value) {
			p := pattern{before: `[?&;]` + f.name + `=`, value: parameterValue}
			all = append(all, m.offer(f, p, at[4], decodeKey("url", f.value)))
		}
	}
	return all
}

// assignments returns the tokens that a page has for its scripts: in variables, members and data attributes.
func (m markup) assignments() (all []offer) {
	for _, at := range assignment.FindAllStringSubmatchIndex(m.text, -1) {
		f := field{name: m.text[at[2]:at[3]], value: m.text[at[4]:at[5]]}
		if len(all) < maxMatches && isTokenName.MatchString(f.name) && !strings.HasPrefix(f.value, "/") {
			p := pattern{before: `\b` + regexp.QuoteMeta(m.text[at[0]:at[4]]), value: assignedValue}
			all = append(all, m.offer(f, p, at[4], ""))
		}
	}
	return all
}

// offer returns an offer of the field f, whose value p matches at the offset at.
func (m markup) offer(f field, p pattern, at int, decode string) offer {
	return offer{f, func() string { return m.keys + "regex: " + quote(m.selecting(p, at)) + decode }}
}

// selecting returns a regular expression that selects, among the matches of a pattern, the value at an offset. It
// prefers expressions that still work when the page has other content: the first match, then the match after the target
// of the form or link, then the last match. Only if none of these fits does it count the matches.
func (m markup) selecting(p pattern, at int) string {
	candidates := []string{p.String()}
	if targets := destination.FindAllString(m.text[:at], -1); len(targets) > 0 {
		// The pattern of a query parameter matches the "?" itself.
		target := strings.TrimSuffix(targets[len(targets)-1], "?")
		candidates = append(candidates, "(?s)"+regexp.QuoteMeta(target)+".*?"+p.String())
	}
	for _, candidate := range append(candidates, "(?s).*"+p.String()) {
		if found := regexp.MustCompile(candidate).FindStringSubmatchIndex(m.text); found != nil && found[2] == at {
			return candidate
		}
	}
	other := p.before + p.value + p.after
	earlier := regexp.MustCompile(other).FindAllStringIndex(m.text[:at], maxMatches)
	return fmt.Sprintf("(?s)^(?:.*?%s){%d}.*?%s", other, len(earlier), p)
}
