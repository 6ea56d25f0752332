package gotool

import (
	"go/version"
	"slices"
	"strings"
)

// Releases has a toolchain of each release of Go whose tests can be searched, the oldest first. The checks run with
// these, and other patch versions of the same releases are accepted.
func Releases() []string { return []string{"go1.25.5", "go1.26.8", "go1.27.5", "go1.28rc1"} }

// Newest returns the last of the Releases.
func Newest() string {
	all := Releases()
	return all[len(all)-1]
}

// stable returns the last of the Releases that is no release candidate.
func stable() string {
	all := slices.DeleteFunc(Releases(), isCandidate)
	return all[len(all)-1]
}

func isCandidate(release string) bool { return strings.Contains(release, "rc") }

// IsNewer reports whether a toolchain is of a later release than all Releases, or is later than the release candidate
// among them. A toolchain without a number, which was built from source, also counts as newer.
func IsNewer(toolchain string) bool { return isNewer(toolchain, Newest()) }

func isNewer(toolchain, newest string) bool {
	own, _, _ := strings.Cut(strings.TrimPrefix(toolchain, "devel "), " ")
	if isCandidate(newest) && version.Compare(own, newest) > 0 {
		return true
	}
	return !version.IsValid(own) || version.Compare(version.Lang(own), version.Lang(newest)) > 0
}

// Remedy says what to do about a toolchain with which tests cannot be searched.
func Remedy(toolchain string) string {
	if IsNewer(toolchain) {
		return "upgrade windtunnel, or set GOTOOLCHAIN=" + stable()
	}
	return "set GOTOOLCHAIN=" + stable()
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
