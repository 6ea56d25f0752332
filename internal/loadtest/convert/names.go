package convert

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/redact"
)

var notInName = regexp.MustCompile(`[^A-Za-z0-9_-]+`)

const maxNameLength = 48

// names derives unique names for steps and workflows from their URL paths.
type names map[string]bool

// uniqueFor returns a name for a URL path that is not yet in n, and adds it to n.
func (n names) uniqueFor(path string) string {
	path, _, _ = strings.Cut(redact.New().Hide(path), "?")
	base := strings.Trim(notInName.ReplaceAllString(path, "-"), "-")
	if base == "" {
		base = "home"
	}
	base = base[max(0, len(base)-maxNameLength):]
	name := base
	for i := 2; n[name]; i++ {
		name = fmt.Sprintf("%s-%d", base, i)
	}
	n[name] = true
	return name
}

// setName derives the name of a request from a title. If the name loses part of the title, the job file gets a comment
// with the whole title.
func (r *request) setName(known names, title string) {
	r.name = known.uniqueFor(title)
	if len(title) > maxNameLength || strings.ContainsFunc(title, func(c rune) bool { return c > '~' || c == '?' }) {
		r.note("full name: %s", title)
	}
}

// nameOf returns the name of a job for a target.
func nameOf(target string) string {
	_, host, _ := strings.Cut(target, "://")
	return strings.Trim(notInName.ReplaceAllString(host, "-"), "-")
}

var notInEnv = regexp.MustCompile(`[^A-Za-z0-9_]+`)

// envNames assigns a distinct environment variable to each thing that the user must supply.
type envNames struct {
	byID  map[string]string // the variable of each thing, by the caller's ID for that thing
	taken map[string]bool
	all   []string // the variables that must be set, in the order of their first use
}

// of is like reserve, and also adds the variable to the variables that the user must set.
func (e *envNames) of(id, wanted string) string {
	name := e.reserve(id, wanted)
	if !slices.Contains(e.all, name) {
		e.all = append(e.all, name)
	}
	return name
}

// reserve returns the variable for an id. It is named wanted, if that is a valid name and still free.
func (e *envNames) reserve(id, wanted string) string {
	if e.byID == nil {
		e.byID, e.taken = map[string]string{}, map[string]bool{}
	}
	if e.byID[id] == "" {
		base := notInEnv.ReplaceAllString(wanted, "_")
		if '0' <= base[0] && base[0] <= '9' {
			base = "_" + base
		}
		name := base
		for i := 2; e.taken[name]; i++ {
			name = fmt.Sprintf("%s_%d", base, i)
		}
		e.byID[id], e.taken[name] = name, true
	}
	return e.byID[id]
}
