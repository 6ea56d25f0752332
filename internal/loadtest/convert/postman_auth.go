package convert

import (
	"cmp"
	"slices"
	"strings"
)

// authorize adds the credentials of a request. As in Postman, they replace a header or parameter of the same name.
// p.scope has the variables of the collection: expand inserts their values, and fill also converts the text to the
// syntax of a job file. inSecret says that the text is a password or a token, which results must not show.
func (p *postman) authorize(r *request, auth *node) {
	kind := auth.field("type").text()
	settings := auth.field(kind)
	entries := byKey(settings)
	setting := func(name string) string { // version 2.0 has an object, 2.1 a list of keys and values
		return cmp.Or(settings.field(name).text(), valueOfEntry(entries[name]))
	}
	switch kind {
	case "", "noauth":
	case "basic":
		p.setBasic(r, setting("username"), setting("password"))
	case "bearer":
		if token := p.scope.fill(setting("token"), inSecret); token != "" {
			r.removeAuthorization()
			r.set("bearer", quote(token))
		}
	case "apikey":
		if key := p.scope.expand(setting("key")); setting("in") == "query" {
			p.setQuery(r, key, setting("value"))
		} else {
			r.removeHeader(key)
			r.addCheckedHeader(key, p.scope.fill(setting("value"), inSecret))
		}
	case "oauth2":
		prefix := "Bearer"
		if settings.peek("headerPrefix") != nil || entries["headerPrefix"] != nil {
			prefix = strings.TrimSpace(setting("headerPrefix"))
		}
		// The Postman app fetches the token, so an exported file may lack it.
		token := cmp.Or(setting("accessToken"), "{{TOKEN}}")
		switch place := cmp.Or(setting("addTokenTo"), "header"); {
		case strings.EqualFold(setting("tokenType"), "mac"), place != "header" && place != "queryParams":
			r.note("not taken over: an OAuth 2.0 token that is no bearer token in a header or the query")
		case place == "queryParams":
			r.removeAuthorization()
			p.setQuery(r, "access_token", token)
		default:
			r.removeAuthorization()
			r.addCheckedHeader("Authorization", p.scope.fill(strings.TrimSpace(prefix+" "+token), inSecret))
		}
	default:
		settings.markRead() // marks the settings as read, because the note below covers them
		r.note("not taken over: authentication of the kind %s", kind)
	}
}

func (r *request) removeAuthorization() {
	r.removeHeader("Authorization")
	r.unset("basic")
}

func (p *postman) setBasic(r *request, user, password string) {
	credentials := p.scope.fill(user+":"+password, inSecret)
	if needsIteration(credentials) {
		r.note("not taken over: basic authentication with values that change during the job")
		return
	}
	r.removeAuthorization()
	r.set("basic", quote(credentials))
}

// setQuery sets a parameter of the query to a credential.
func (p *postman) setQuery(r *request, name, value string) {
	name = p.scope.placeholders(name, inQuery, escapeURL)
	path, query, _ := strings.Cut(r.url, "?")
	others := slices.DeleteFunc(strings.Split(query, "&"), func(parameter string) bool {
		return parameter == "" || strings.HasPrefix(parameter+"=", name+"=")
	})
	escape := func(text string) string { return escapeLiteral(inQueryValue.Replace(text)) }
	value = p.scope.placeholders(p.scope.expand(value), inSecret, escape)
	r.url = path + "?" + strings.Join(append(others, name+"="+value), "&")
}
