package convert

import (
	"cmp"
	"slices"
	"strings"
)

// authorize adds the credentials of an operation's first security requirement, as secrets. The nodes of the API
// description track which of their parts were handled; peek returns a field without marking anything.
func (a *api) authorize(m *message, operation *node) {
	schemes := a.root.peek("securityDefinitions")
	requirement := firstItem(cmp.Or(operation.field("security"), a.root.field("security")))
	for _, needed := range requirement.fields() {
		if !a.isSwagger {
			schemes = a.root.field("components").field("securitySchemes")
		}
		name := needed.markRead().key // marks the list of scopes as handled: the user's token determines them
		scheme := a.files.resolve(schemes.field(name))
		if problem := a.addCredentials(m, name, scheme); problem != "" {
			scheme.markRead()
			m.note("not taken over: the security scheme %s, %s", name, problem)
		}
	}
}

// addCredentials adds the credentials of one security scheme, or says why it cannot.
func (a *api) addCredentials(m *message, name string, scheme *node) (problem string) {
	kind := scheme.field("type").text()
	in, key := "header", "Authorization"
	switch kind {
	case "":
		return "which is not defined"
	case "http":
		kind = strings.ToLower(scheme.field("scheme").text())
	case "apiKey":
		in, key = scheme.field("in").text(), scheme.field("name").text()
	}
	if slices.Contains(m.credentials, parameterID(in, key)) {
		return "because another one sets " + key
	}
	// secret returns the placeholder for a scheme's secret. The first scheme of a kind gets the usual name, such as
	// API_KEY; later schemes get a number after it.
	secret := func(usual string) string {
		env := a.secrets.reserve(usual+" "+name, usual)
		if use := env + " for " + name; !slices.Contains(a.secretUses, use) {
			a.secretUses = append(a.secretUses, use)
		}
		return "${secrets." + env + "}"
	}
	switch {
	case kind == "basic":
		m.set("basic", quote(secret("USERNAME")+":"+secret("PASSWORD")))
	case kind == "bearer", kind == "oauth2", kind == "openIdConnect":
		m.set("bearer", quote(secret("TOKEN")))
	case kind != "apiKey":
		return "of the kind " + kind
	case in == "header":
		m.addCheckedHeader(key, secret("API_KEY"))
	case in == "query":
		m.query = append(m.query, pair{escapeURL(key), secret("API_KEY")})
	case in == "cookie":
		m.cookies = append(m.cookies, pair{escapeCookie(key), secret("API_KEY")})
	default:
		return "whose location is unknown"
	}
	m.credentials = append(m.credentials, parameterID(in, key))
	return ""
}
