package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
)

// requireValidArgs checks that the arguments parse as a windtunnel command line, without running the command.
func requireValidArgs(t *testing.T, file string, args []string) {
	t.Helper()
	c := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: io.Discard, Err: io.Discard}
	parsed, code, err := parse(c, args)
	require.NoError(t, err, "%s: %q", file, args)
	require.True(t, parsed != nil || code == 0, "%s: %q", file, args)
}

// The deployment files use only commands and flags that exist.
func TestDeploymentFilesUseTheCommandLine(t *testing.T) {
	const deploy = "../../deploy"
	found := 0
	for _, name := range []string{"compose.yaml", "kubernetes/windtunnel.yaml"} {
		text, err := os.ReadFile(filepath.Join(deploy, name))
		require.NoError(t, err)
		for _, document := range strings.Split(string(text), "\n---\n") {
			var root yaml.Node
			require.NoError(t, yaml.Unmarshal([]byte(document), &root), name)
			for _, args := range argumentsIn(&root) {
				requireValidArgs(t, name, args)
				if slices.Contains([]string{"gate", "manager", "worker", "run"}, args[0]) {
					hasToken := slices.Contains(args, "--join") || strings.Contains(document, "name: WINDTUNNEL_JOIN")
					require.True(t, hasToken || slices.Contains(args, "--authority"), "%s has no certificate", args)
				}
				found++
			}
		}
	}
	require.Equal(t, 12+3, found)
	for name, number := range map[string]int{"load-test.yml": 2, "go-tests.yml": 1, "shards.yml": 2} {
		workflow, err := os.ReadFile(filepath.Join(deploy, "github", name))
		require.NoError(t, err)
		text := strings.ReplaceAll(string(workflow), "\\\n", " ")
		text = strings.NewReplacer(`"$SHARD"`, "1/4", `"$GITHUB_RUN_ID"`, "7", `"$TIME"`, "3m").Replace(text)
		commands := regexp.MustCompile(`(?m)^ +(?:- )?(?:run: )?windtunnel ([^&\n]*)`).FindAllStringSubmatch(text, -1)
		require.Len(t, commands, number, name)
		for _, command := range commands {
			requireValidArgs(t, name, strings.Fields(command[1]))
		}
	}
	units, err := filepath.Glob(filepath.Join(deploy, "systemd", "*.service"))
	require.NoError(t, err)
	require.Len(t, units, 3)
	for _, unit := range units {
		text, err := os.ReadFile(unit)
		require.NoError(t, err)
		start := regexp.MustCompile(`ExecStart=/usr/local/bin/windtunnel (.*) --config (\S+)`).FindSubmatch(text)
		require.NotNil(t, start, unit)
		// A comment in the systemd unit shows a config file with further flags.
		flags := regexp.MustCompile(`(?m)^#     (.*\n)`).FindAllSubmatch(text, -1)
		require.NotEmpty(t, flags, unit)
		require.Regexp(t, `#     authority: |WINDTUNNEL_JOIN=TOKEN`, string(text), unit)
		var config []byte
		for _, line := range flags {
			config = append(config, line[1]...)
		}
		path := filepath.Join(t.TempDir(), "node.yaml")
		require.NoError(t, os.WriteFile(path, config, 0o600))
		requireValidArgs(t, unit, append(strings.Fields(string(start[1])), "--config", path))
	}
}

// argumentsIn returns the lists named command or args.
func argumentsIn(n *yaml.Node) (all [][]string) {
	for i, child := range n.Content {
		isValue := n.Kind == yaml.MappingNode && i%2 == 1 && child.Kind == yaml.SequenceNode
		if isValue && slices.Contains([]string{"command", "args"}, n.Content[i-1].Value) {
			var args []string
			for _, word := range child.Content {
				args = append(args, word.Value)
			}
			all = append(all, args)
			continue
		}
		all = append(all, argumentsIn(child)...)
	}
	return all
}
