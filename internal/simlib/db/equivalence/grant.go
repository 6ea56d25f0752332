package equivalence

import (
	"regexp"
	"slices"
	"strings"
)

// A one-time code that works twice may leave no trace in the data: the service deletes the code, and responds with a
// signed token that it does not store. Correct idempotent requests also succeed more often than in a serial order, and
// their responses may have random values, too. So only values that are named like credentials count.

// A credential is a value in a response that may grant something.
type credential struct {
	source string // such as "the cookie session" or "the field access_token"
	value  string
}

// GrantedTwice returns the source of a credential if, in a run, more requests succeed and get a distinct credential
// than in any serial order. Otherwise it returns "". It calls newClient only if several responses have credentials.
func (c *Check) GrantedTwice(run Run, newClient func() Client) (source string, _ error) {
	// LogsIn says that the purpose of the requests is to get a credential. Assume so until the client is known.
	g := grantCounter{finder: newCredentialFinder(), Client: Client{LogsIn: true}}
	if count, _ := g.count(run); count < 2 {
		return "", nil
	}
	g.Client = newClient()
	for _, text := range g.Received {
		g.ignore(Response{Text: text})
	}
	g.ignore(Response{Header: strings.Join(g.Headers, "")})
	for _, order := range run.orders() {
		serial := c.serial(order).run
		if serial.mayRefuseByChance() {
			return "", c.err
		}
		for _, r := range serial.Responses {
			if !r.succeeds() {
				g.ignore(r)
			}
		}
		var count int
		count, source = g.count(run)
		// A login may be refused with a page, so that only the missing credential shows it.
		isRefused := g.LogsIn || serial.countSuccesses() < run.countSuccesses() || serial.redirectsElsewhere(run)
		if count < 2 || g.countSerial(*serial, source) >= count || !isRefused {
			return "", c.err
		}
	}
	return source, c.err
}

func (r Response) succeeds() bool { return r.Outcome == Responded && !r.refuses() }

func (r Run) countSuccesses() int {
	return len(slices.DeleteFunc(slices.Clone(r.Responses), func(r Response) bool { return !r.succeeds() }))
}

// redirectsElsewhere reports whether a response leads to a path to which no response of another run leads.
func (r Run) redirectsElsewhere(other Run) bool {
	pathOf := func(r Response) string {
		_, location, _ := strings.Cut("\n"+r.Header, "\nLocation: ")
		if end := strings.IndexAny(location, "?\n"); end >= 0 {
			return location[:end]
		}
		return location
	}
	return slices.ContainsFunc(r.Responses, func(own Response) bool {
		return own.Status/100 == 3 &&
			!slices.ContainsFunc(other.Responses, func(o Response) bool { return pathOf(o) == pathOf(own) })
	})
}

// grantCounter counts the responses that grant something.
type grantCounter struct {
	Client  // what the sender of the requests has sent and received
	finder  credentialFinder
	ignored []string // the sources whose credentials do not count
}

// ignore excludes the sources of the credentials in a refusal or an earlier response. A service may renew these
// credentials with every response, as it does with an encrypted session. So they count only for a login.
func (g *grantCounter) ignore(r Response) {
	if g.LogsIn {
		return
	}
	for _, found := range g.finder.find(r, false) {
		g.ignored = append(g.ignored, found.source)
	}
}

// count returns the number of successful responses with a distinct credential, and the source of the last such
// credential.
func (g *grantCounter) count(run Run) (count int, source string) {
	var texts []string
	for _, r := range run.Responses {
		texts = append(texts, r.Header+r.Text)
	}
	// isOwn reports whether a credential was newly issued for one response: neither the data nor the client had it.
	isOwn := func(c credential) bool {
		_, isTime := parseTime(c.value, run.Started)
		// Two JSON Web Tokens that are signed in the same second may be equal.
		isNew := isToken(c.value) && !isTime && countContaining(texts, c.value) == 1 || isJWT(c.value)
		return isNew && !slices.Contains(g.ignored, c.source) && !run.Before.contains(c.value) &&
			countContaining(slices.Concat(g.Requests, g.Sent, g.Received, g.Headers), c.value) == 0
	}
	for _, r := range run.Responses {
		if !r.succeeds() {
			continue
		}
		found := g.finder.find(r, g.LogsIn)
		if at := slices.IndexFunc(found, isOwn); at >= 0 {
			count, source = count+1, found[at].source
		}
	}
	return count, source
}

// countSerial is like count, for a serial run. The credentials of that run may be equal, because a token may be just a
// signature of the current second. source is where the judged run had its credential. A value from that source counts
// even if it does not look like a token.
func (g *grantCounter) countSerial(run Run, source string) (count int) {
	const minLength = len("deleted") + 1 // PHP removes a cookie by setting it to "deleted".
	grants := func(c credential) bool {
		return !slices.Contains(g.ignored, c.source) &&
			(isToken(c.value) || isJWT(c.value) || c.source == source && len(c.value) >= minLength)
	}
	for _, r := range run.Responses {
		if r.succeeds() && slices.ContainsFunc(g.finder.find(r, g.LogsIn), grants) {
			count++
		}
	}
	return count
}

func isJWT(text string) bool { return strings.HasPrefix(text, "eyJ") && strings.Count(text, ".") == 2 }

// credentialFinder knows the names of credentials. Its patterns are not compiled at package initialization, because
// that work would change the runs of tests that import the package, and their stored failures would not replay.
type credentialFinder struct{ field, cookie, harmless, parameter *regexp.Regexp }

func newCredentialFinder() credentialFinder {
	return credentialFinder{
		field: regexp.MustCompile(`(?i)token|secret|passw|jwt|session|credential|authorization|bearer|ticket|voucher|` +
			`coupon|signature|(api|access|private|licen[cs]e|product|auth|gift|login|recovery)[_-]?(key|code)|` +
			`\b(access|refresh|auth|code|otp|sig)$`),
		cookie: regexp.MustCompile(`(?i)sess|sid\b|auth|token|jwt|login|user|remember|identity|ticket`),
		harmless: regexp.MustCompile(`(?i)[cx]srf|forgery|nonce|flash|message|request|trace|track|correlation|` +
			`idempot|page|next|cursor|continu|sync|consisten|version|change|etag|lock|undo|operation|job|task|poll`),
		parameter: regexp.MustCompile(`([\w-]+)(?:=|: )([\w.~+/%-]+)`),
	}
}

// find returns the credentials in a response. For a login, these also include any other cookie, and a body of one word.
// An HTML body is not searched, because its tokens belong to its forms.
func (f credentialFinder) find(r Response, isLogin bool) (found []credential) {
	add := func(kind, name, value string, isNamed bool) {
		value = strings.TrimPrefix(value, "Bearer ")
		if (isNamed || isJWT(value)) && !f.harmless.MatchString(name) {
			found = append(found, credential{strings.TrimSpace("the " + kind + " " + name), value})
		}
	}
	addParameters := func(text string) {
		for _, p := range f.parameter.FindAllStringSubmatch(text, -1) {
			add("parameter", p[1], p[2], f.field.MatchString(p[1]))
		}
	}
	for line := range strings.Lines(r.Header) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ": "); name {
		case "Set-Cookie":
			pair, _, _ := strings.Cut(value, ";")
			name, value, _ = strings.Cut(pair, "=")
			add("cookie", name, value, isLogin || f.cookie.MatchString(name))
		case "Location":
			addParameters(value)
		default:
			add("header", name, value, f.field.MatchString(name))
		}
	}
	var walk func(path string, n *node)
	walk = func(path string, n *node) {
		if n.shape == leaf || isJWT(n.text) {
			add("field", path, n.text, f.field.MatchString(path))
			addParameters(n.text)
		} else if len(n.children) == 2 && n.children[0].text == n.name { // a member of an object
			walk(strings.TrimPrefix(path+"."+n.name, "."), n.children[1])
		} else {
			for _, child := range n.children {
				walk(path, child)
			}
		}
	}
	_, body, _ := strings.Cut(r.Text, " ")
	switch n := textNode(body, false); {
	case strings.HasPrefix(body, "<"):
	case n.shape == leaf || isJWT(body):
		add("body", "", strings.Trim(body, `"`), isLogin)
		addParameters(body)
	default:
		walk("", n)
	}
	return found
}
