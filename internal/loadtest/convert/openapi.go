package convert

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/jobspec"
)

// defaultTarget is where a generated job sends its requests unless the user names another target: a description often
// has the address of a system that real users use.
const defaultTarget = "http://127.0.0.1:8080"

// OpenAPI converts the description of an API, version 2.0 (Swagger) to 3.1, in YAML or JSON. The job sends its
// operations in turn. path is the path of the description, which may refer to files beside it. All requests go to
// target, or to defaultTarget if target is empty.
func OpenAPI(data []byte, path, target string) (*File, error) {
	a, err := readOpenAPI(data, path)
	if err != nil {
		return nil, err
	}
	j := &job{rate: "10/s", sharesRate: true, hasExamples: true}
	title := a.root.field("info").field("title").text()
	j.notes = []string{
		"Made of the OpenAPI description of " + cmp.Or(title, "an API") + ".",
		"Its operations take turns: weight: 5 makes one more frequent.",
		"Values without an example are random. For values that exist, use a data file.",
	}
	j.name = title
	if title == "" || len(title) > jobspec.MaxName {
		j.name = nameOf(cmp.Or(target, defaultTarget))
	}
	j.name = escapeLiteral(j.name)
	a.server = a.mainServer()
	if _, own, err := split(target); err == nil && strings.Trim(own, "/") != "" && a.server.path != "" {
		j.notes = append(j.notes, "The path of the target replaces that of the server, "+a.server.path+".")
		a.server.path = ""
	}
	a.addOperations(j)
	if a.files.err != nil {
		return nil, a.files.err
	}
	if len(j.requests) == 0 {
		return nil, errors.New("the description has no operation")
	}
	j.limitRequests(jobspec.MaxWorkflows)
	if len(a.secretUses) > 0 {
		j.notes = append(j.notes, "Set these environment variables: "+strings.Join(a.secretUses, ", ")+".")
	}
	j.noteUnread(a.classifyUnread, a.files.roots...)
	return j.file(cmp.Or(target, defaultTarget))
}

// api is a description while its operations are converted.
type api struct {
	generator
	root       *node
	isSwagger  bool
	server     server
	secrets    envNames
	secretUses []string // each secret with its security scheme
}

func readOpenAPI(data []byte, path string) (*api, error) {
	f := &files{main: path, targets: map[*node]*node{}, onRefPath: map[*node]bool{}}
	root, err := f.parse(data, true)
	if errors.Is(err, errTooLarge) {
		return nil, err
	} else if err != nil {
		return nil, fmt.Errorf("not an OpenAPI description: %w", err)
	}
	f.roots = []*node{root}
	version := cmp.Or(root.field("openapi"), root.field("swagger")).text()
	if version == "" {
		return nil, errors.New("not an OpenAPI description: it has neither openapi nor swagger at its top")
	}
	major, minor, _ := strings.Cut(version+".0", ".")
	if major != "2" && major != "3" {
		return nil, fmt.Errorf("version %s of OpenAPI is not supported: it must be 2 or 3", version)
	}
	return &api{root: root, isSwagger: major == "2", generator: generator{
		files: f, refHasSiblings: major == "3" && !strings.HasPrefix(minor, "0"),
		patterns: map[*node]*regexp.Regexp{}, checking: map[application]bool{},
	}}, nil
}

func (a *api) addOperations(j *job) {
	paths := slices.Clone(a.root.field("paths").fields())
	slices.SortStableFunc(paths, func(x, y *node) int { return strings.Compare(x.key, y.key) })
	known := names{}
	for _, path := range paths {
		if strings.HasPrefix(path.key, "x-") {
			continue
		}
		item := a.files.resolve(path)
		for _, method := range []string{"get", "post", "put", "patch", "delete", "head", "options", "trace"} {
			operation := item.field(method)
			if !operation.is(kindObject) {
				continue
			}
			if len(j.requests) == jobspec.MaxWorkflows {
				j.leaveOut(strings.ToUpper(method) + " " + path.key)
				operation.markRead() // marks it as read, so that its fields are not reported as unconverted
				item.peek("parameters").markRead()
				continue
			}
			operation = a.files.resolve(operation) // the specification has no reference here, but tools allow one
			r := request{method: strings.ToUpper(method)}
			r.setName(known, cmp.Or(operation.field("operationId").text(), method+path.key))
			a.convert(&r, path.key, item, operation)
			j.requests = append(j.requests, r)
		}
	}
}

// convert fills in the request of an operation.
func (a *api) convert(r *request, path string, item, operation *node) {
	at := a.server
	if own := cmp.Or(firstItem(operation.field("servers")), firstItem(item.field("servers"))); own != nil {
		at = serverOf(own)
	}
	m := &message{request: r, path: escapeLiteral("/" + strings.TrimPrefix(path, "/"))}
	a.authorize(m, operation)
	var optional []string
	var inBody []*node
	for _, p := range a.parameters(item, operation) {
		switch in := p.peekText("in"); {
		case a.isSwagger && (in == "body" || in == "formData"):
			inBody = append(inBody, p)
		case in == "path" || p.peekText("required") == "true":
			a.addParameter(m, p)
		default:
			optional = append(optional, p.markRead().peekText("name"))
		}
	}
	r.noteList("optional parameters left out", optional)
	if len(inBody) > 0 {
		a.addSwaggerBody(r, operation, inBody)
	} else if !a.isSwagger {
		a.addBody(r, a.files.resolve(operation.field("requestBody")))
	}
	m.finish(at)
	r.noteUnread(operation, a.classifyUnread)
}

// firstItem returns the first item of a list of alternatives, or nil.
func firstItem(list *node) *node {
	if items := list.items(); len(items) > 0 {
		return items[0]
	}
	return nil
}

// server is where a description locates its operations.
type server struct{ origin, path string }

func (a *api) mainServer() server {
	if !a.isSwagger {
		return serverOf(firstItem(a.root.field("servers")))
	}
	s := server{path: basePath(a.root.field("basePath").text())}
	if host := a.root.field("host").text(); host != "" {
		s.origin = cmp.Or(firstItem(a.root.field("schemes")).text(), "https") + "://" + host
	}
	return s
}

// bracedVariable matches a variable of a server, or a parameter in a path.
var bracedVariable = regexp.MustCompile(`\{[^{}/]*\}`)

func serverOf(n *node) server {
	address := bracedVariable.ReplaceAllStringFunc(n.field("url").text(), func(found string) string {
		if value := n.field("variables").field(strings.Trim(found, "{}")).field("default"); value != nil {
			return value.text()
		}
		return found
	})
	if strings.HasPrefix(address, "//") {
		address = "https:" + address
	}
	if !strings.Contains(address, "://") {
		return server{path: basePath(strings.TrimPrefix(address, "."))}
	}
	origin, path := cutOrigin(address)
	return server{origin, basePath(path)}
}

// basePath returns a path with a slash at its start and none at its end, or "".
func basePath(path string) string {
	return strings.TrimSuffix("/"+strings.Trim(path, "/"), "/")
}

// openAPIAnnotations are the fields that document an API, or that concern its responses.
var openAPIAnnotations = []string{
	"description", "summary", "title", "tags", "externalDocs", "deprecated", "version", "contact", "license",
	"termsOfService", "responses", "produces", "writeOnly", "xml", "allowEmptyValue", "$comment", "$schema",
	"bearerFormat", "flows", "flow", "scopes", "authorizationUrl", "tokenUrl", "openIdConnectUrl",
}

// classifyUnread returns a label, such as "alternative servers", for an unconverted OpenAPI field that cannot change
// any request. It returns "" for any other field. It has the type classifier.
func (a *api) classifyUnread(n *node) string {
	parent := n.parent
	sections := []string{"components", "definitions", "parameters", "securityDefinitions"}
	for at, depth := n, 0; at.parent != nil && depth <= 2; at, depth = at.parent, depth+1 {
		if at.parent.parent == nil && slices.Contains(sections, at.key) && (depth < 2 || at.key == "components") {
			return "unused " + at.key
		}
	}
	switch {
	case a.files.onRefPath[parent] && parent.root() != a.root:
		return "unused parts of other files"
	case slices.Contains(openAPIAnnotations, n.key):
		return n.key
	case parent.kind == kindList && slices.Contains([]string{"servers", "schemes", "security", "consumes"}, parent.key):
		return "alternative " + parent.key
	case parent.key == "content" && slices.ContainsFunc(parent.children, func(c *node) bool { return c.read }):
		return "alternative content"
	case n.key == "example", n.key == "examples", n.key == "default", parent.key == "examples":
		return "unused examples and defaults"
	case n.key == "enum" && parent.parent != nil && parent.parent.key == "variables":
		return "alternative servers"
	case parent == a.root && slices.Contains([]string{"consumes", "security", "schemes"}, n.key):
		return "unused " + n.key
	}
	return ""
}
