package convert

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

// setTarget makes all requests go to target, the base URL of the service under load, and adds a note that names the
// origins that it replaces. Each importer stores the origin (scheme and host) of a request apart from the rest of its
// URL, which starts with a slash. So no other host remains in a URL.
func (j *job) setTarget(target string) error {
	if _, _, err := split(target); err != nil && !strings.EqualFold(target, jobfile.BuiltinTarget) &&
		!strings.Contains(target, "${env.") {
		return fmt.Errorf("--target %w", err)
	}
	var replaced []string
	for i := range j.requests {
		r := &j.requests[i]
		origin := r.origin
		if strings.Contains(origin, "{") { // the origin has a variable, so it is not a URL yet
			origin = strings.TrimPrefix(strings.TrimPrefix(origin, "http://"), "https://")
		}
		if origin != "" && origin != strings.TrimSuffix(target, "/") && !slices.Contains(replaced, origin) {
			replaced = append(replaced, origin)
		}
		r.origin, r.url = "", "/"+strings.TrimPrefix(r.url, "/")
	}
	j.target = target
	if len(replaced) > 0 {
		j.notes = append(j.notes, "All requests go to the target, instead of "+strings.Join(replaced, ", ")+".")
	}
	if slices.ContainsFunc(replaced, func(origin string) bool { return strings.Contains(origin, "{") }) {
		j.notes = append(j.notes, "If a variable there has a path, add that to the target.")
	}
	return nil
}

// anyPlaceholder matches a variable such as ${name}, but not the escaped form ${!name}.
var anyPlaceholder = regexp.MustCompile(`\$\{[^!{}][^{}]*\}`)

// cutOrigin divides an address that may have variables into its scheme and host, and a rest that starts with a slash.
func cutOrigin(address string) (origin, rest string) {
	masked := anyPlaceholder.ReplaceAllStringFunc(address, func(found string) string { // a default may have slashes
		return strings.Repeat("x", len(found))
	})
	start := 0
	if at := strings.IndexAny(masked, "/?#"); at > 0 && strings.HasPrefix(masked[at-1:], "://") {
		start = at + len("//")
	}
	end := start + strings.IndexAny(masked[start:]+"/", "/?#")
	return address[:end], "/" + strings.TrimPrefix(address[end:], "/")
}

// split divides a URL into its origin and a path.
func split(address string) (origin, path string, err error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", "", fmt.Errorf("%q: must be a URL that starts with http:// or https://", address)
	}
	_, path = cutOrigin(address)
	path, _, _ = strings.Cut(path, "#")
	return u.Scheme + "://" + u.Host, path, nil
}
