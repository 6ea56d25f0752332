package gotool

import (
	"go/version"
	"strings"
)

// Releases returns a toolchain name for each release of Go with which windtunnel is tested, the oldest first. Other
// patch versions of the same releases are accepted.
func Releases() []string { return []string{"go1.27.5"} }

// Newest returns the last of the Releases.
func Newest() string {
	all := Releases()
	return all[len(all)-1]
}

// IsNewer reports whether a toolchain is of a later release than all Releases. A toolchain without a number, which was
// built from source, also counts as newer.
func IsNewer(toolchain string) bool {
	own, _, _ := strings.Cut(strings.TrimPrefix(toolchain, "devel "), " ")
	return !version.IsValid(own) || version.Compare(version.Lang(own), version.Lang(Newest())) > 0
}

// Remedy says what to do about a toolchain with which tests cannot be searched.
func Remedy(toolchain string) string {
	if IsNewer(toolchain) {
		return "upgrade windtunnel, or set GOTOOLCHAIN=" + Newest()
	}
	return "set GOTOOLCHAIN=" + Newest()
}

// ReleaseNames lists the Releases for people, as in "Go 1.27 and 1.28".
func ReleaseNames() string {
	var names []string
	for _, release := range Releases() {
		names = append(names, strings.TrimPrefix(version.Lang(release), "go"))
	}
	return "Go " + strings.Join(names, " and ")
}
