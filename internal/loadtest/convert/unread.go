package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A field of the input is unread if the conversion has not used it. For an unread field that cannot change a request,
// such as a description, a classifier returns the name of the group under which the field is listed. For any other
// field it returns "".
type classifier func(n *node) string

// noteUnread adds a comment to the request that lists the unconverted fields below source. It leaves two kinds for the
// comments at the top of the job: fields that cannot change the request, and x- extensions, which most operations
// share.
func (r *request) noteUnread(source *node, ignoredGroup classifier) {
	var paths []string
	for _, n := range source.unread() {
		if ignoredGroup(n) == "" && !strings.HasPrefix(n.key, "x-") {
			paths = append(paths, n.markRead().pathFrom(source))
		}
	}
	if len(paths) > 0 {
		r.note("not taken over: %s", strings.Join(paths, ", "))
	}
}

// noteUnread adds comments that list all fields of the input that are still unread. Fields with the same name share a
// comment, and all fields that cannot change a request share a single comment.
func (j *job) noteUnread(ignoredGroup classifier, files ...*node) {
	ignored := map[string]bool{}
	var names []string
	byName := map[string][]*node{}
	for _, file := range files {
		for _, n := range file.unread() {
			if group := ignoredGroup(n); group != "" {
				ignored[group] = true
				continue
			}
			name := n.pathFrom(n.parent)
			if byName[name] == nil {
				names = append(names, name)
			}
			byName[name] = append(byName[name], n)
		}
	}
	for _, name := range names {
		note := "not taken over: " + byName[name][0].path()
		if more := len(byName[name]) - 1; more > 0 {
			note += fmt.Sprintf(", and %d more of that name", more)
		}
		j.notes = append(j.notes, note)
	}
	if len(ignored) > 0 {
		j.notes = append(j.notes, "Ignored, because the requests do not depend on them: "+
			strings.Join(slices.Sorted(maps.Keys(ignored)), ", ")+".")
	}
}
