package gotool

import (
	"go/version"
	"strings"
)

// Releases has a toolchain of each release of Go whose tests can be searched, the oldest first. The checks run with
// these, and other patch versions of the same releases are accepted.
func Releases() []string { return []string{"go1.25.5", "go1.26.8", "go1.27.5"} }

// Newest returns the last of the Releases.
func Newest() string {
	all := Releases()
	return all[len(all)-1]
}

// ReleaseNames lists the Releases for people, as in "Go 1.25, 1.26 and 1.27".
func ReleaseNames() string {
	var names []string
	for _, release := range Releases() {
		names = append(names, strings.TrimPrefix(version.Lang(release), "go"))
	}
	last := len(names) - 1
	return "Go " + strings.Join(names[:last], ", ") + " and " + names[last]
}
