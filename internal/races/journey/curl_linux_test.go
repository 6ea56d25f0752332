package journey

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestCurlDecodesProvidedValues(t *testing.T) {
	need.Program(t, "perl")
	folder := t.TempDir()
	headers := "Location: /carts/17?new\r\nSet-Cookie: xsrf=a%2Bb+%3d; Secure\r\n"
	require.NoError(t, os.WriteFile(filepath.Join(folder, "headers"), []byte(headers), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "body"), []byte(`value="é&#43;&#x2F;&amp;lt;"`), 0o600))
	for want, p := range map[string]load.Provide{
		"17":      {Header: "location", Pattern: `/(\d+)`},
		"a+b+=":   {Cookie: "xsrf", Decode: "url"},
		"é+/&lt;": {Pattern: `value="(.*)"`, Decode: "html"},
	} {
		var w curlWriter
		w.extract(p)
		shell := exec.CommandContext(t.Context(), "sh", "-ec", w.String()+`printf %s "$v1_"`)
		shell.Dir = folder
		got, err := shell.Output()
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
}
