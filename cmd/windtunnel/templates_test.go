package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A file cannot contain the hash of its own commit, so the templates in deploy install the latest release in the
// changelog. The templates, and the sections of the manual that refer to them, may use only that release's commands and
// flags.
func TestTemplatesAndTheirPagesNeedNoLaterRelease(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
	withoutFlags := usesLater(t, map[string][]string{"test": {"--seed"}})
	require.Equal(t, []string{"test --flaky"}, withoutFlags("windtunnel test --flaky TestA --seed 1"))
	require.Equal(t, []string{"test --timeout"}, withoutFlags("kubectl wait job/a\nwindtunnel test --timeout 1m"))

	release := regexp.MustCompile(`(?m)^## ([0-9a-f]{8})$`).FindStringSubmatch(read("../../CHANGELOG.md"))[1]
	later := usesLater(t, releasedCommandLine(t, release))
	templates, err := filepath.Glob("../../deploy/*/*")
	require.NoError(t, err)
	require.NotEmpty(t, templates)
	for _, name := range templates {
		require.Empty(t, later(read(name)), "%s installs %s", name, release)
	}
	pages, err := filepath.Glob("../../docs/*/*.md")
	require.NoError(t, err)
	require.NotEmpty(t, pages)
	for _, name := range pages {
		for section := range strings.SplitSeq(read(name), "\n## ") {
			if strings.Contains(section, "](../../deploy") {
				require.Empty(t, later(section), "%s leads to a template that installs %s", name, release)
			}
		}
	}
}

// usesLater returns a function that lists the commands and flags in a text that were added after a release. then maps
// each command of that release to its flags. A flag counts only if the text also names its command.
func usesLater(t *testing.T, then map[string][]string) func(text string) []string {
	now, word := flagsByCommand(t), regexp.MustCompile(`[\w-]+`)
	kubectlWait := regexp.MustCompile(`kubectl wait( [\w=/-]+)+`) // kubectl has a --timeout of its own.
	return func(text string) (later []string) {
		words := word.FindAllString(kubectlWait.ReplaceAllString(text, ""), -1)
		for command, names := range now {
			if _, existed := then[command]; !existed && strings.Contains(text, "windtunnel "+command) {
				later = append(later, command)
			}
			for _, name := range names {
				isNewFlag := strings.HasPrefix(name, "--") && !slices.Contains(then[command], name)
				if isNewFlag && slices.Contains(words, command) && slices.Contains(words, name) {
					later = append(later, command+" "+name)
				}
			}
		}
		return later
	}
}
