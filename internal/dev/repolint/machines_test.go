package repolint

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// These rules keep the result of go test the same on every machine.

func TestPropertiesHaveAFixedSeed(t *testing.T) {
	const fixed = module + "/internal/dev/rapidseed"
	usesRapid, isFixed := map[string]bool{}, map[string]bool{"internal/dev/rapidseed": true}
	for _, s := range moduleSources(t) {
		for _, imported := range s.syntax.Imports {
			switch strings.Trim(imported.Path.Value, `"`) {
			case "pgregory.net/rapid":
				usesRapid[path.Dir(s.name)] = true
			case fixed:
				isFixed[path.Dir(s.name)] = true
			}
		}
	}
	for folder := range usesRapid {
		if !isFixed[folder] {
			t.Errorf("%s draws a new seed in each run: import _ %q in one of its test files", folder, fixed)
		}
	}
}

func TestTestsRunGitOnlyThroughNeedGit(t *testing.T) {
	startsGit := regexp.MustCompile(`exec\.Command\w*\(.*"git"|"git (init|commit)`)
	for _, s := range moduleSources(t) {
		if s.test && startsGit.MatchString(s.text) {
			t.Errorf("%s: call need.Git, which skips without git and ignores the user's configuration", s.name)
		}
	}
}
