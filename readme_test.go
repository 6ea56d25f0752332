package windtunnel_test

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var runDemo = flag.Bool("demo", false, "run the README's first command, which compiles programs")

func readme(t *testing.T) string {
	text, err := os.ReadFile("README.md")
	require.NoError(t, err)
	return string(text)
}

func TestReadmeIsShort(t *testing.T) {
	require.LessOrEqual(t, len(strings.Fields(readme(t))), 800, "words: move details to docs")
}

// Numbers and job ids change with every edit of the gate, so only the text around them is compared.
func TestReadmeShowsWhatItsFirstCommandPrints(t *testing.T) {
	if !*runDemo {
		t.Skip("compiles programs; .ci/run demo runs it")
	}
	blocks := strings.Split(readme(t), "```\n")
	command, _, _ := strings.Cut(blocks[1], "#")
	words := strings.Fields(command)
	printed, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	require.NoError(t, err, "%s", printed)

	listed, err := exec.Command("go", "list", "-e", "./...").CombinedOutput()
	require.NoError(t, err, "%s", listed)
	require.NotContains(t, string(listed), "/out/", "the demo has left Go files on which go test ./... fails")

	varying := regexp.MustCompile(`\bj\w{7}\b|\d+| +`)
	output := varying.ReplaceAllString(string(printed), "")
	for line := range strings.Lines(blocks[3]) {
		if text := varying.ReplaceAllString(line, ""); text != "...\n" {
			require.Contains(t, output, text)
		}
	}
}
