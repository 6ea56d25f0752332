package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

var (
	codeBlock = regexp.MustCompile("(?ms)^ *```[a-z]*$(.*?)^ *```$")
	shellWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'"])+`)
	// pageCommand matches a windtunnel command, perhaps after a prompt and variables, up to a comment or the next
	// command.
	pageCommand = regexp.MustCompile(`(?m)^ *(?:\$ )?(?:[A-Z_]+=\S+ )*windtunnel (.*?)(?:\s+#.*|\s+[|;&>].*)?$`)
)

// The commands in the manual use only arguments and flags that exist.
func TestPagesUseTheCommandLine(t *testing.T) {
	need.NoRaceDetector(t)
	t.Parallel()
	pages, err := filepath.Glob("../../docs/*/*.md")
	require.NoError(t, err)
	found := 0
	for _, page := range append(pages, "../../README.md", "guide.md") {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		for _, block := range codeBlock.FindAllStringSubmatch(string(text), -1) {
			for _, command := range pageCommand.FindAllStringSubmatch(strings.ReplaceAll(block[1], "\\\n", " "), -1) {
				if strings.Contains(block[1], "\n$ ") && !strings.HasPrefix(command[0], "$ ") {
					continue // In a block with prompts, this is output.
				}
				words := shellWord.FindAllString(command[1], -1)
				for i, word := range words {
					words[i] = strings.NewReplacer("'", "", `"`, "").Replace(word)
				}
				requireValidArgs(t, filepath.Base(page), words)
				found++
			}
		}
	}
	require.Greater(t, found, 30)
}
