package convert

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/redact"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

// Postman converts a collection of version 2.0 or 2.1 to a job file with the requests that Postman would send. If
// scripts pass values of responses on, such as the token of a login, the requests are steps of one user; otherwise each
// is a workflow, and they share the rate. With a target, all requests go there.
func Postman(data []byte, target string) (*File, error) {
	root, err := new(parser).parse(data, false)
	if errors.Is(err, errTooLarge) {
		return nil, err
	} else if err != nil {
		return nil, fmt.Errorf("not a Postman collection: %w", err)
	}
	collection := cmp.Or(root.field("collection"), root) // Postman's API wraps it
	if collection.peek("item") == nil && collection.peek("requests") != nil {
		return nil, errors.New("a collection of version 1: export it as version 2.1")
	}
	p := &postman{names: names{}, scope: newScope(collection.field("variable")), hasTarget: target != ""}
	p.job.notes = []string{"Made of a Postman collection. Postman follows redirects; for that, write redirects: 10."}
	p.job.name = cmp.Or(collection.field("info").field("name").text(), "collection")
	p.job.name = escapeLiteral(textfmt.Shorten(p.job.name, jobspec.MaxName))
	p.addFolder(collection, inherited{})
	for _, entry := range collection.peek("variable").items() { // A request may use a secret under a harmless name.
		if name, value := entry.peekText("key"), entry.peekText("value"); redact.IsCredential(name, value) {
			p.job.knownSecrets = append(p.job.knownSecrets, redact.Variable{Name: name, Value: value})
		}
	}
	if p.scope.err != nil {
		return nil, p.scope.err
	}
	if len(p.job.requests) == 0 {
		return nil, errors.Join(errors.New("the Postman collection has no request that can be sent"), p.firstProblem)
	}
	p.finish()
	p.job.noteUnread(classifyPostmanField, root)
	return p.job.file(target)
}

// postman is a collection while it is converted. The methods of its nodes (its JSON values) mark what they read, so
// that unconverted fields can be reported: markRead marks a whole node, and peek reads without marking.
type postman struct {
	job          job
	names        names  // the names that requests already have
	scope        *scope // the collection's variables
	hasTarget    bool
	firstProblem error // why the first omitted request was left out
}

// inherited is what an item (a request or a folder) inherits from the folders around it.
type inherited struct {
	auth        *node
	alwaysSends bool // disableBodyPruning: a GET has its body, too
}

// in returns the settings that apply within an item, whose own authentication is auth.
func (from inherited) in(item, auth *node) inherited {
	switch auth.peekText("type") {
	case "":
	case "inherit":
		auth.field("type").markRead()
	default:
		from.auth = auth
	}
	if setting := item.field("protocolProfileBehavior").field("disableBodyPruning"); setting != nil {
		from.alwaysSends = setting.isTrue()
	}
	return from
}

// finish sets the job's notes, rate and target once all requests are converted.
func (p *postman) finish() {
	j := &p.job
	j.notes = append(j.notes, p.scope.notes()...)
	j.sharesRate = len(p.scope.provided) == 0
	if j.sharesRate {
		j.rate = "10/s"
		j.notes = append(j.notes, "The requests take turns: weight: 5 makes one more frequent.")
		j.limitRequests(jobspec.MaxWorkflows)
	} else {
		j.rate = "1/s"
		j.limitRequests(load.MaxSteps)
	}
	if first := j.requests[0].origin; !p.hasTarget && !needsIteration(first) {
		j.target = first
	}
}

// needsIteration reports whether a text has a placeholder whose value is known only during an iteration: it is neither
// an environment variable nor a secret.
func needsIteration(text string) bool {
	return strings.Count(text, "${") > strings.Count(text, "${env.")+strings.Count(text, "${secrets.")
}

func (p *postman) addFolder(folder *node, from inherited) {
	from = from.in(folder, folder.field("auth"))
	for _, event := range enabled(folder.field("event")) {
		if source := scriptOf(event); strings.TrimSpace(source) != "" {
			p.job.notes = append(p.job.notes, fmt.Sprintf("not taken over: the %s script of %s%s",
				event.field("listen").text(), cmp.Or(folder.peekText("name"), "the collection"),
				whichSetsClause(source)))
		}
	}
	items := folder.field("item").items()
	if single := folder.peek("item"); single.is(kindObject) {
		items = []*node{single}
	}
	for _, item := range items {
		if p.scope.err != nil {
			return
		}
		if item.peek("request") == nil {
			p.addFolder(item, from)
			continue
		}
		if len(p.job.requests) == load.MaxSteps {
			p.job.leaveOut(cmp.Or(item.markRead().peekText("name"), item.path()))
			continue
		}
		r, err := p.request(item, from)
		if err != nil {
			err = fmt.Errorf("%s: %w", cmp.Or(item.markRead().peekText("name"), item.path()), err)
			item.peek("request").markRead()
			p.firstProblem = cmp.Or(p.firstProblem, err)
			p.job.notes = append(p.job.notes, "not taken over: the request "+err.Error())
			continue
		}
		p.job.requests = append(p.job.requests, r)
	}
}

func (p *postman) request(item *node, from inherited) (r request, err error) {
	source := item.field("request")
	address := source // a request may be just its URL
	if source.is(kindObject) {
		address = source.field("url")
	}
	if err := p.setAddress(&r, address); err != nil {
		return r, err
	}
	path, _, _ := strings.Cut(r.url, "?")
	r.setName(p.names, cmp.Or(item.field("name").text(), path))
	r.method = strings.ToUpper(cmp.Or(p.scope.expand(source.field("method").text()), "GET"))
	if !isMethod.MatchString(r.method) {
		return r, fmt.Errorf("%q is not a method", r.method)
	}
	from = from.in(item, source.field("auth"))
	p.addHeaders(&r, source.field("header"))
	p.authorize(&r, from.auth)
	p.addBody(&r, source.field("body"), from)
	r.noteList("not taken over, and sent as written", p.scope.takeUnknown())
	for _, event := range enabled(item.field("event")) {
		p.addScript(&r, event.field("listen").text(), scriptOf(event))
	}
	r.noteUnread(item, classifyPostmanField)
	return r, nil
}

var isMethod = regexp.MustCompile(`^[A-Z0-9_-]+$`)

func (p *postman) addHeaders(r *request, headers *node) {
	add := func(name, value string) {
		r.addCheckedHeader(p.scope.expand(name), p.scope.fill(value, inHeader))
	}
	for line := range strings.Lines(headers.text()) { // they may be written as the lines of one text
		if name, value, _ := strings.Cut(line, ":"); strings.TrimSpace(line) != "" {
			add(strings.TrimSpace(name), strings.TrimSpace(value))
		}
	}
	for _, h := range enabled(headers) {
		add(h.field("key").text(), h.field("value").text())
	}
}

// enabled returns the objects in a list that are not disabled.
func enabled(list *node) (items []*node) {
	for _, item := range list.items() {
		if item.is(kindObject) && !isDisabled(item) {
			item.field("disabled").isTrue() // marks the field as read
			items = append(items, item)
		}
	}
	return items
}

func isDisabled(n *node) bool { return n.peekText("disabled") == "true" }

// postmanAnnotations are the fields that document a collection, or that only Postman's editor uses.
var postmanAnnotations = []string{
	"description", "response", "id", "uid", "name", "type", "schema", "version", "_postman_id", "_exporter_id",
	"_collection_link", "_postman_isSubFolder", "createdAt", "updatedAt", "lastUpdatedBy",
}

// classifyPostmanField returns a label, such as "disabled entries", for an unconverted field of a collection that
// cannot change any request. It returns "" for any other field. See classifier.
func classifyPostmanField(n *node) string {
	switch {
	case isDisabled(n):
		return "disabled entries"
	case n.parent.key == "variable" && n.is(kindObject):
		return "unused variables"
	case slices.Contains(postmanAnnotations, n.key):
		return n.key
	case len(n.children) == 0 && n.scalar == "":
		return "empty fields"
	}
	return ""
}
