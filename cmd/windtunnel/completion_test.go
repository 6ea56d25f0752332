package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// Each installed shell accepts its completion script, and bash and fish complete a flag with it.
func TestShellsCompleteCommandsAndFlags(t *testing.T) {
	need.Unix(t)
	t.Parallel()
	for shell, check := range map[string][]string{
		"bash": {
			"-c", `eval "$(cat)"; COMP_WORDS=(windtunnel run --ht); COMP_CWORD=2; _windtunnel; echo "${COMPREPLY[@]}"`,
		},
		"zsh":  {"-fc", `autoload -U compinit; compinit -D; eval "$(cat)"; echo --html`},
		"fish": {"-Nc", `source; complete -C "windtunnel run --ht"`},
	} {
		code, script, problems := windtunnel(t, "completion", shell)
		require.Zero(t, code, problems)
		require.Contains(t, script, "html")
		path, err := exec.LookPath(shell)
		if err != nil {
			t.Logf("no %s here: its script is not run", shell)
			continue
		}
		command := exec.Command(path, check...)
		command.Stdin = strings.NewReader(script)
		out, err := command.CombinedOutput()
		require.NoError(t, err, "%s: %s", shell, out)
		require.True(t, strings.HasPrefix(string(out), "--html"), "%s: %s", shell, out)
	}
}
