package windtunnel_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func readme(t *testing.T) string {
	text, err := os.ReadFile("README.md")
	require.NoError(t, err)
	return string(text)
}

func TestReadmeIsShort(t *testing.T) {
	require.LessOrEqual(t, len(strings.Fields(readme(t))), 800, "the README has too many words: move details to docs")
}

// The README also shows a failing test. The tests of internal/dev/e2e/manual run that example.
func TestTheDemoOfTheReadmeFindsItsRace(t *testing.T) {
	need.Compiler(t)
	const command = "go run ./cmd/demo"
	require.Contains(t, readme(t), "\n"+command+" ")
	words := strings.Fields(command)
	printed, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	require.NoError(t, err, "%s", printed)
	page, err := os.ReadFile("SCENARIOS.md")
	require.NoError(t, err)
	for _, text := range []string{`invariant "no push under REJECT" broken`, "is delayed by", "-> REJECT"} {
		require.Contains(t, string(printed), text)
		require.Contains(t, string(page), text, "the page begins with this report")
	}

	listed, err := exec.Command("go", "list", "-e", "./...").CombinedOutput()
	require.NoError(t, err, "%s", listed)
	require.NotContains(t, string(listed), "/out/", "the demo has left Go files on which go test ./... fails")
}

// This test is needed because go test passes even if a pattern selects nothing.
func TestTheReadmeSelectsScenariosThatExist(t *testing.T) {
	need.Compiler(t)
	commands := regexp.MustCompile(`(?m)^go (test ./scenarios -v -run (\S+))`).FindAllStringSubmatch(readme(t), -1)
	require.Len(t, commands, 3)
	for _, command := range commands {
		printed, err := exec.Command("go", strings.Fields(command[1]+" -vet=off")...).CombinedOutput()
		require.NoError(t, err, "%s", printed)
		require.Contains(t, string(printed), "--- PASS: "+command[2]+" ")
	}
}
