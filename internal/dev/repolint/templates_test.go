package repolint

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A template that follows the latest version would bring its users changes that they have not read.
func TestTemplatesPinTheLatestReleaseOnce(t *testing.T) {
	release := latestRelease(t)
	installs := regexp.MustCompile(`cmd/windtunnel@|newTag:`)
	pinned := 0
	for _, name := range files() {
		if !strings.HasPrefix(name, "deploy/") {
			continue
		}
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		require.NotRegexp(t, `windtunnel[@:]latest`, string(text), name)
		if installs.Match(text) {
			require.Equal(t, 1, strings.Count(string(text), release), "%s must name %s once", name, release)
			pinned++
		}
	}
	require.NotZero(t, pinned)
}

// latestRelease returns the first heading of the changelog that is a commit hash. Releases are named by their commits.
func latestRelease(t *testing.T) string {
	changelog, err := os.ReadFile("CHANGELOG.md")
	require.NoError(t, err)
	return string(regexp.MustCompile(`(?m)^## ([0-9a-f]{8})$`).FindSubmatch(changelog)[1])
}
