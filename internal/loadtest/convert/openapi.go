package convert

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi2"
	"github.com/getkin/kin-openapi/openapi2conv"
	"github.com/getkin/kin-openapi/openapi3"
	"go.yaml.in/yaml/v4"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
)

// defaultTarget is where a generated job sends its requests unless the user names another target: a description often
// has the address of a system that real users use.
const defaultTarget = "http://127.0.0.1:8080"

// OpenAPI converts the description of an API, version 2.0 (Swagger) to 3.1, in YAML or JSON. Its operations take turns.
// The path is that of the file, whose neighbors it may refer to.
func OpenAPI(data []byte, path, target string) (*File, error) {
	text, err := decode(data)
	if err != nil {
		return nil, err
	}
	doc, err := readOpenAPI(text, path)
	if err != nil {
		return nil, err
	}
	j := &job{target: cmp.Or(target, defaultTarget), rate: "10/s", shared: true}
	title := "an OpenAPI description"
	if doc.Info != nil {
		j.name, title = doc.Info.Title, strings.TrimSpace("the OpenAPI description of "+doc.Info.Title)
	}
	j.notes = []string{"Made of " + title + ". Its operations take turns: weight: 5 makes one more frequent.",
		"Values without an example are random. For values that exist, use a data file."}
	if j.name == "" || len(j.name) > jobspec.MaxName {
		j.name = nameOf(j.target)
	}
	base := ""
	if len(doc.Servers) > 0 {
		if target == "" {
			j.notes = append(j.notes, "The description names the server "+doc.Servers[0].URL+
				": write it as target if it may get this load.")
		}
		if base, err = doc.Servers.BasePath(); err != nil {
			base = ""
		}
	}
	if u, err := url.Parse(target); err == nil && strings.Trim(u.Path, "/") != "" {
		base = "" // the target has a path of its own
	}
	a := api{doc: doc, names: names{}, base: strings.TrimSuffix(base, "/")}
	for _, path := range slices.Sorted(slices.Values(doc.Paths.Keys())) {
		item := doc.Paths.Value(path)
		for _, method := range []string{
			http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodHead,
			http.MethodOptions, http.MethodTrace,
		} {
			if operation := item.GetOperation(method); operation != nil {
				j.requests = append(j.requests, a.request(path, method, item, operation))
			}
		}
	}
	if len(j.requests) == 0 {
		return nil, errors.New("the description has no operation")
	}
	j.atMost(jobspec.MaxWorkflows)
	return &File{Text: j.text()}, nil
}

// atMost leaves out the last requests if there are more than a job can have.
func (j *job) atMost(count int) {
	if more := len(j.requests) - count; more > 0 {
		j.notes = append(j.notes, fmt.Sprintf("Left out: the last %d requests, from %s on. A job has at most %d.", more,
			j.requests[count].name, count))
		j.requests = j.requests[:count]
	}
}

// readOpenAPI reads a description with the files beside it that it refers to.
func readOpenAPI(text []byte, path string) (*openapi3.T, error) {
	loader := openapi3.NewLoader()
	loader.ReadFromURIFunc = func(_ *openapi3.Loader, location *url.URL) ([]byte, error) {
		if location.Host != "" || location.Scheme != "" && location.Scheme != "file" {
			return nil, fmt.Errorf("it refers to %s, which is not read: save that file beside it", location)
		}
		return os.ReadFile(filepath.FromSlash(location.Path))
	}
	at := &url.URL{Path: filepath.ToSlash(path)}
	var version struct {
		Swagger string `yaml:"swagger"`
		OpenAPI string `yaml:"openapi"`
	}
	if err := yaml.Unmarshal(text, &version); err != nil || version.Swagger+version.OpenAPI == "" {
		return nil, errors.Join(errors.New("not an OpenAPI description: it has neither openapi nor swagger at its top"),
			err)
	}
	if version.Swagger == "" {
		doc, err := loader.LoadFromDataWithPath(text, at)
		if err == nil && doc.Paths == nil {
			doc.Paths = openapi3.NewPaths()
		}
		return doc, err
	}
	var content any
	if err := yaml.Unmarshal(text, &content); err != nil {
		return nil, err
	}
	inJSON, err := json.Marshal(withTextKeys(content))
	if err != nil {
		return nil, err
	}
	var old openapi2.T
	if err := json.Unmarshal(inJSON, &old); err != nil {
		return nil, err
	}
	return openapi2conv.ToV3WithLoader(&old, loader, at)
}

// withTextKeys returns a value of a YAML file with the keys that JSON has: the statuses of answers are numbers in YAML.
func withTextKeys(value any) any {
	switch value := value.(type) {
	case map[any]any:
		out := map[string]any{}
		for key, field := range value {
			out[fmt.Sprint(key)] = withTextKeys(field)
		}
		return out
	case map[string]any:
		for key, field := range value {
			value[key] = withTextKeys(field)
		}
	case []any:
		for i, item := range value {
			value[i] = withTextKeys(item)
		}
	}
	return value
}

// api is a description while its operations are converted.
type api struct {
	doc   *openapi3.T
	names names
	base  string // path of the server
}

func (a *api) request(path, method string, item *openapi3.PathItem, operation *openapi3.Operation) request {
	r := request{name: a.names.of(cmp.Or(operation.OperationID, strings.ToLower(method)+path))}
	if method != http.MethodGet {
		r.method = method
	}
	var query []string
	parameters := slices.Clone(operation.Parameters)
	for _, common := range item.Parameters {
		if common.Value != nil && operation.Parameters.GetByInAndName(common.Value.In, common.Value.Name) == nil {
			parameters = append(parameters, common)
		}
	}
	for _, ref := range parameters {
		p := ref.Value
		if p == nil || !p.Required && p.In != openapi3.ParameterInPath {
			continue
		}
		value := parameterValue(p)
		switch p.In {
		case openapi3.ParameterInPath:
			path = strings.ReplaceAll(path, "{"+p.Name+"}", inPath(value))
		case openapi3.ParameterInQuery:
			query = append(query, url.QueryEscape(p.Name)+"="+inPath(value))
		case openapi3.ParameterInHeader:
			r.addHeader(p.Name, inText(value))
		case openapi3.ParameterInCookie:
			r.addHeader("Cookie", p.Name+"="+inText(value))
		}
	}
	if operation.RequestBody != nil && operation.RequestBody.Value != nil {
		r.addContent(operation.RequestBody.Value.Content)
	}
	query = append(query, a.authorize(&r, operation)...)
	r.url = a.base + path
	if len(query) > 0 {
		r.url += "?" + strings.Join(query, "&")
	}
	return r
}

// authorize adds what an operation needs for its first kind of authentication, as secrets. It returns what belongs into
// the query.
func (a *api) authorize(r *request, operation *openapi3.Operation) (query []string) {
	required := a.doc.Security
	if operation.Security != nil {
		required = *operation.Security
	}
	if len(required) == 0 || a.doc.Components == nil {
		return nil
	}
	for name := range required[0] {
		ref := a.doc.Components.SecuritySchemes[name]
		if ref == nil || ref.Value == nil {
			continue
		}
		scheme := ref.Value
		const key = "${secrets.API_KEY}"
		switch {
		case scheme.Type == "http" && strings.EqualFold(scheme.Scheme, "basic"):
			r.set("basic", quote("${secrets.USERNAME}:${secrets.PASSWORD}"))
		case scheme.Type == "http", scheme.Type == "oauth2", scheme.Type == "openIdConnect":
			r.set("bearer", quote("${secrets.TOKEN}"))
		case scheme.In == openapi3.ParameterInQuery:
			query = append(query, url.QueryEscape(scheme.Name)+"="+key)
		case scheme.In == openapi3.ParameterInCookie:
			r.addHeader("Cookie", scheme.Name+"="+key)
		case scheme.In == openapi3.ParameterInHeader:
			r.headers = append(r.headers, load.Header{Name: scheme.Name, Value: key})
		}
	}
	return query
}

// addContent adds a body: in JSON if the operation accepts that, otherwise as a form or text.
func (r *request) addContent(content openapi3.Content) {
	kinds := slices.Sorted(maps.Keys(content))
	is := func(parts ...string) func(kind string) bool {
		return func(kind string) bool {
			return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(kind, part) })
		}
	}
	for _, accepted := range []func(kind string) bool{
		is("json", "*/*"), is("x-www-form-urlencoded"), is("multipart"), is(""),
	} {
		i := slices.IndexFunc(kinds, accepted)
		if i < 0 || content[kinds[i]] == nil {
			continue
		}
		kind, media := kinds[i], content[kinds[i]]
		value := mediaValue(media)
		fields, isObject := value.(map[string]any)
		switch {
		case is("json", "*/*")(kind):
			r.set("json", jsonOf(value))
			if kind != "application/json" && !strings.Contains(kind, "*") {
				r.addHeader("Content-Type", kind)
			}
		case isObject && is("form")(kind):
			var parts []part
			for _, name := range slices.Sorted(maps.Keys(fields)) {
				parts = append(parts, part{name, quote(inText(fields[name]))})
			}
			r.setParts(parts)
			if !is("multipart")(kind) {
				r.settings[len(r.settings)-1].key = "form"
			}
		case value != nil:
			r.set("body", quote(inText(value)))
			r.addHeader("Content-Type", kind)
		default:
			r.note("not taken over: a body of the type %s, for which the description has no example", kind)
		}
		return
	}
}
