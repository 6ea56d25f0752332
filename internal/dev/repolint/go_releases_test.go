package repolint

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

// Only one page lists the supported releases of Go, so that a new release changes only that page.
func TestManualNamesTheReleasesOfGoThatAreChecked(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return strings.Join(strings.Fields(string(text)), " ")
	}
	all := gotool.ReleaseNames()
	oldestForModule := regexp.MustCompile(` go (1\.\d+)`).FindStringSubmatch(read("go.mod"))[1]
	require.Contains(t, all, oldestForModule)
	const platforms = "docs/start/platforms.md"
	require.Contains(t, read(platforms), all)
	require.Contains(t, read("deploy/devcontainer/Dockerfile"), "FROM golang:"+oldestForModule)

	pages, err := filepath.Glob("docs/*/*.md")
	require.NoError(t, err)
	release := regexp.MustCompile(`\bGo 1\.\d+`)
	for _, page := range append(pages, "README.md") {
		if filepath.ToSlash(page) != platforms {
			assert.Empty(t, release.FindAllString(read(page), -1), "%s: link to %s instead", page, platforms)
		}
	}
}
