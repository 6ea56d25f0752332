package guest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheFirstLineOfAScriptNamesItsInterpreter(t *testing.T) {
	for line, want := range map[string][]string{
		"/bin/sh":                    {"/bin/sh"},
		" \t/bin/sh  -e -u \t":       {"/bin/sh", "-e -u"},
		"/usr/bin/env python3":       {"python3"},
		"/usr/bin/env -S node --x y": {"node", "--x", "y"},
		"/usr/bin/env python3 -u":    {"/usr/bin/env", "python3 -u"},
		"/usr/bin/env -S A=1 node":   {"/usr/bin/env", "-S A=1 node"},
		"/usr/bin/env -S sh -c 'a'":  {"/usr/bin/env", "-S sh -c 'a'"},
	} {
		require.Equal(t, want, interpreterOf(line), line)
	}
}

func TestAScriptThatCannotStartIsExplained(t *testing.T) {
	folder := t.TempDir()
	for text, want := range map[string]string{
		"#!/bin/sh\r\n":                   "end in CR LF",
		"#!\n":                            "names no interpreter",
		"#!/usr/bin/env no-such-language": "the interpreter of ./script: no-such-language is not installed",
		"echo hello\n":                    "no script that begins with #!",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, "script"), []byte(text), 0o755))
		_, err := Find("./script", folder)
		require.ErrorContains(t, err, want)
	}
	require.NoError(t, os.Chmod(filepath.Join(folder, "script"), 0o644))
	_, err := Find("./script", folder)
	require.ErrorContains(t, err, "use chmod +x")
}
