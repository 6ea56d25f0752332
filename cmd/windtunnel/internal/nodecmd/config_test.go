package nodecmd

import (
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"
)

func parseWith(t *testing.T, config string) (listen, name string, err error) {
	t.Helper()
	resolver, err := LoadConfig(strings.NewReader(config))
	if err != nil {
		return "", "", err
	}
	var cli struct {
		Gate struct {
			Name       string
			Listen     string `default:"here"`
			StopWithin string
		} `cmd:""`
	}
	parser, err := kong.New(&cli, kong.Resolvers(resolver))
	require.NoError(t, err)
	_, err = parser.Parse([]string{"gate"})
	return cli.Gate.Listen, cli.Gate.Name, err
}

func TestFlagsInAConfigFileAreTextAsItWasTyped(t *testing.T) {
	for _, text := range []string{"0123", "1_000", "12.50", "yes", "null", "2026-01-02"} {
		listen, name, err := parseWith(t, "\ufeff# c\r\nname: "+text+"\r\nlisten:\r\n")
		require.NoError(t, err)
		require.Equal(t, text, name)
		require.Equal(t, "here", listen, "a flag without a value keeps its default")
	}
	_, _, err := parseWith(t, "# nothing\n")
	require.NoError(t, err)
}

func TestMistakesInAConfigFileNameTheirPlace(t *testing.T) {
	for config, want := range map[string]string{
		"name: a\nlistne: b\n": "config file:2:1: listne: no command has such a flag",
		"stop_within: 1s\n":    "config file:1:1: stop_within: no command has such a flag: write stop-within",
		"name: [a]\n":          "config file:1:7: name: must be one value",
		"name: a\n\tb: c\n":    "config file:2:1: a tab indents this line: YAML allows only spaces there",
		"name\n":               "config file:1:1: must be flags with values, like listen: 127.0.0.1:7400",
	} {
		_, _, err := parseWith(t, config)
		require.ErrorContains(t, err, want)
	}
}
