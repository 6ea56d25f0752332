package repolint

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

// A list of releases in the manual has all that are checked, or all of these that can build this module.
func TestManualNamesTheReleasesOfGoThatAreChecked(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return strings.Join(strings.Fields(string(text)), " ")
	}
	all := gotool.ReleaseNames()
	oldestForModule := regexp.MustCompile(` go (1\.\d+)`).FindStringSubmatch(read("go.mod"))[1]
	require.Contains(t, all, oldestForModule)
	_, newer, _ := strings.Cut(all, oldestForModule)
	allowed := []string{all, "Go " + oldestForModule + newer}
	require.Contains(t, read("docs/start/platforms.md"), all)
	require.Contains(t, read("deploy/devcontainer/Dockerfile"), "FROM golang:"+oldestForModule)

	pages, err := filepath.Glob("docs/*/*.md")
	require.NoError(t, err)
	list := regexp.MustCompile(`Go 1\.\d+((,| and| or| to) (1\.\d+|later|newer))+`)
	for _, page := range append(pages, "README.md") {
		for _, named := range list.FindAllString(read(page), -1) {
			require.Contains(t, allowed, strings.ReplaceAll(named, " or ", " and "), page)
		}
	}
}
