package convert

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
)

// Postman converts a collection of version 2.0 or 2.1. If scripts pass values of answers on, such as the token of a
// login, the requests are steps of one user; otherwise they take turns.
func Postman(data []byte, target string) (*File, error) {
	text, err := decode(data)
	if err != nil {
		return nil, err
	}
	var wrapped struct {
		collection
		Collection *collection // as Postman's API has it
		Requests   []json.RawMessage
	}
	if err := json.Unmarshal(text, &wrapped); err != nil {
		return nil, fmt.Errorf("not a Postman collection: %w", err)
	}
	all := &wrapped.collection
	if wrapped.Collection != nil {
		all = wrapped.Collection
	}
	if len(all.Item) == 0 {
		if len(wrapped.Requests) > 0 {
			return nil, errors.New("a collection of version 1: export it as version 2.1")
		}
		return nil, errors.New("the Postman collection has no request")
	}
	p := &postman{
		job: job{name: cmp.Or(all.Info.Name, "collection"), rate: "1/s"}, own: map[string]string{}, names: names{},
		wanted: target,
	}
	p.job.notes = []string{"Made of a Postman collection."}
	for _, v := range all.Variable {
		if !v.Disabled {
			p.own[cmp.Or(v.Key, v.ID)] = string(v.Value)
		}
	}
	if err := p.add(&all.item, nil); err != nil {
		return nil, err
	}
	return p.file()
}

// postman is a collection while it is converted.
type postman struct {
	job      job
	names    names
	own      map[string]string // the collection's variables
	provided []string          // variables that scripts have set so far
	outside  []string          // variables that are neither
	wanted   string            // target of the user
	first    string            // target of the first request
}

func (p *postman) file() (*File, error) {
	j := &p.job
	if len(j.requests) == 0 {
		return nil, errors.New("the Postman collection has no request")
	}
	if len(j.name) > jobspec.MaxName {
		j.name = strings.ToValidUTF8(j.name[:jobspec.MaxName-len("...")], "") + "..."
	}
	j.target = cmp.Or(p.wanted, p.first)
	if len(p.outside) > 0 {
		j.notes = append(j.notes, "Set these environment variables, which were variables of Postman: "+
			strings.Join(p.outside, ", ")+".")
	}
	if j.shared = len(p.provided) == 0; j.shared {
		j.rate = "10/s"
		j.notes = append(j.notes, "The requests take turns: weight: 5 makes one more frequent.")
		j.atMost(jobspec.MaxWorkflows)
	} else {
		j.atMost(load.MaxSteps)
		j.share()
	}
	return &File{Text: j.text()}, nil
}

// add adds the requests of a folder. What it does not say about authentication, it takes over.
func (p *postman) add(folder *item, auth *postmanAuth) error {
	if folder.Auth != nil {
		auth = folder.Auth
	}
	for i := range folder.Item {
		it := &folder.Item[i]
		if it.Request == nil {
			if err := p.add(it, auth); err != nil {
				return err
			}
			continue
		}
		r, err := p.request(it, auth)
		if err != nil {
			return fmt.Errorf("%s: %w", it.Name, err)
		}
		p.job.requests = append(p.job.requests, r)
	}
	return nil
}

func (p *postman) request(it *item, auth *postmanAuth) (r request, err error) {
	from := it.Request
	r = request{name: p.names.of(cmp.Or(it.Name, from.URL.Raw))}
	if r.method = strings.ToUpper(from.Method); r.method == "GET" {
		r.method = ""
	}
	address := from.URL.Raw
	for _, v := range from.URL.Variable {
		address = pathVariable(address, v)
	}
	if r.url, err = p.split(p.fill(address, false)); err != nil {
		return r, err
	}
	for _, h := range from.Header {
		if !h.Disabled && !strings.EqualFold(h.Key, "Host") {
			r.addHeader(h.Key, p.fill(string(h.Value), true))
		}
	}
	if from.Auth != nil {
		auth = from.Auth
	}
	if auth != nil {
		p.authorize(&r, auth)
	}
	p.addBody(&r, from)
	for _, event := range it.Event {
		if event.Listen == "test" {
			p.provide(&r, string(event.Script.Exec))
		} else if strings.TrimSpace(string(event.Script.Exec)) != "" {
			r.note("not taken over: the script that runs before the request")
		}
	}
	return r, nil
}

// pathVariable replaces ":id" in a path.
func pathVariable(address string, v keyValue) string {
	parts := strings.Split(address, "/")
	for i, part := range parts {
		if name, _, _ := strings.Cut(part, "?"); name == ":"+cmp.Or(v.Key, v.ID) {
			parts[i] = strings.Replace(part, name, string(v.Value), 1)
		}
	}
	return strings.Join(parts, "/")
}

// split returns the path of an address, or all of it if it leads elsewhere than the first one.
func (p *postman) split(address string) (string, error) {
	var target, path string
	if rest, isVariable := strings.CutPrefix(address, "${env."); isVariable {
		name, after, _ := strings.Cut(rest, "}")
		target, path = "${env."+name+"}", after
		if path == "" || path[0] != '/' {
			path = "/" + path
		}
	} else {
		if !strings.Contains(address, "://") {
			address = "http://" + address
		}
		var err error
		if target, path, err = split(address); err != nil {
			return "", err
		}
	}
	if p.first = cmp.Or(p.first, target); target != p.first {
		return target + path, nil
	}
	return path, nil
}

func (p *postman) authorize(r *request, auth *postmanAuth) {
	value := func(name string) string { return p.fill(string(auth.values[name]), true) }
	switch auth.kind {
	case "noauth":
	case "bearer":
		r.set("bearer", quote(value("token")))
	case "oauth2":
		r.set("bearer", quote(cmp.Or(value("accessToken"), "${secrets.TOKEN}")))
	case "basic":
		r.set("basic", quote(value("username")+":"+value("password")))
	case "apikey":
		if auth.values["in"] != "query" {
			r.addHeader(value("key"), value("value"))
			return
		}
		separator := "?"
		if strings.Contains(r.url, "?") {
			separator = "&"
		}
		r.url += separator + value("key") + "=" + value("value")
	default:
		r.note("not taken over: authentication of the kind %s", auth.kind)
	}
}

func (p *postman) addBody(r *request, from *postmanRequest) {
	body := from.Body
	if body == nil {
		return
	}
	switch body.Mode {
	case "raw":
		if body.Raw == "" {
			return
		}
		r.set("body", quote(p.fill(body.Raw, true)))
		hasType := slices.ContainsFunc(r.headers, func(h load.Header) bool {
			return strings.EqualFold(h.Name, "Content-Type")
		})
		kind := map[string]string{
			"json": "application/json", "xml": "application/xml", "html": "text/html", "text": "text/plain",
		}[body.Options.Raw.Language]
		if kind != "" && !hasType {
			r.addHeader("Content-Type", kind)
		}
	case "urlencoded":
		p.addFields(r, body.URLEncoded, "form")
	case "formdata":
		p.addFields(r, body.FormData, "multipart")
	case "file":
		r.set("body_file", quote(string(body.File.Src)))
	case "graphql":
		if body.GraphQL != nil {
			query := map[string]any{"query": expression(p.fill(body.GraphQL.Query, true))}
			var variables map[string]any
			if json.Unmarshal([]byte(body.GraphQL.Variables), &variables) == nil && len(variables) > 0 {
				query["variables"] = variables
			}
			r.set("json", jsonOf(query))
		}
	}
}

// addFields adds the fields of a form under a key.
func (p *postman) addFields(r *request, fields []keyValue, key string) {
	var parts []part
	for _, f := range fields {
		switch {
		case f.Disabled:
		case f.Type == "file":
			parts = append(parts, part{f.Key, "{file: " + quote(string(f.Src)) + "}"})
		default:
			parts = append(parts, part{f.Key, quote(p.fill(string(f.Value), true))})
		}
	}
	if len(parts) > 0 {
		r.setParts(parts)
		r.settings[len(r.settings)-1].key = key
	}
}

var (
	variable    = regexp.MustCompile(`\{\{\s*([^{}]+?)\s*\}\}`)
	notInEnv    = regexp.MustCompile(`[^A-Za-z0-9_]+`)
	namesSecret = regexp.MustCompile(`(?i)token|secret|password|key`)
	setsValue   = regexp.MustCompile(`(?:pm\.\w+\.set|postman\.set\w+Variable)\(` +
		`\s*["']([^"']+)["']\s*,\s*([^;\n]+?)\s*\)\s*(?:;|$|\n)`)
	ofJSON = regexp.MustCompile(`^(?:pm\.response\.json\(\)|JSON\.parse\(responseBody\)|\w+)` +
		`((?:\.\w+|\[\d+\]|\["[^"]+"\])+)$`)
	ofHeader = regexp.MustCompile(`headers\.get\(["']([^"']+)["']\)|getResponseHeader\(["']([^"']+)["']\)`)
	inObject = regexp.MustCompile(`\.(\w+)|\[(\d+)\]|\["([^"]+)"\]`)
)

// fill returns a text of the collection as one of a job file, with its variables.
func (p *postman) fill(text string, mayBeSecret bool) string {
	text = literal(text)
	for range 5 { // variables may have variables
		filled := variable.ReplaceAllStringFunc(text, func(found string) string {
			return p.value(variable.FindStringSubmatch(found)[1], mayBeSecret)
		})
		if filled == text {
			break
		}
		text = filled
	}
	return text
}

func (p *postman) value(name string, mayBeSecret bool) string {
	if slices.Contains(p.provided, name) {
		return "${" + valueName(name) + "}"
	}
	if value := p.own[name]; value != "" {
		return literal(value)
	}
	if generated, is := strings.CutPrefix(name, "$"); is {
		switch generated {
		case "guid", "randomUUID":
			return "${uuid()}"
		case "timestamp":
			return "${now}"
		case "isoTimestamp":
			return "${now.iso}"
		case "randomInt":
			return "${random.int(0,1000)}"
		case "randomEmail", "randomExampleEmail":
			return "user-${counter}@example.com"
		}
		return "${random.string(8)}"
	}
	name = notInEnv.ReplaceAllString(name, "_")
	if !slices.Contains(p.outside, name) {
		p.outside = append(p.outside, name)
	}
	if mayBeSecret && namesSecret.MatchString(name) {
		return "${secrets." + name + "}"
	}
	return "${env." + name + "}"
}

func valueName(name string) string { return notInName.ReplaceAllString(name, "_") }

// provide takes over what a script does with an answer, as far as it passes values on.
func (p *postman) provide(r *request, script string) {
	for _, set := range setsValue.FindAllStringSubmatch(script, -1) {
		place := ""
		if from := ofHeader.FindStringSubmatch(set[2]); from != nil {
			place = "header: " + quote(cmp.Or(from[1], from[2]))
		} else if from := ofJSON.FindStringSubmatch(set[2]); from != nil {
			pointer := ""
			for _, part := range inObject.FindAllStringSubmatch(from[1], -1) {
				pointer += "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(part[1]+part[2]+part[3])
			}
			place = "json: " + quote(pointer)
		}
		if place == "" {
			r.note("not taken over: the script sets %s to %s", set[1], set[2])
			continue
		}
		r.provides = append(r.provides, setting{valueName(set[1]), "{" + place + "}"})
		if !slices.Contains(p.provided, set[1]) {
			p.provided = append(p.provided, set[1])
		}
	}
}
