package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestOneSeedIsOneTraceInEveryProcess(t *testing.T) {
	need.NoRaceDetector(t)
	need.Long(t)
	t.Parallel()
	hashes := func(settings ...string) []string {
		c := command(t, "sim", "everything", "--seeds", "6", "--seed", "7", "--json")
		c.Env = append(c.Env, settings...)
		out, err := c.Output()
		require.NoError(t, err)
		found := regexp.MustCompile(`"seed":\d+,"trace_hash":"[0-9a-f]{16}"`).FindAllString(string(out), -1)
		slices.Sort(found) // runs end in any order
		return found
	}
	once := hashes("GOMAXPROCS=1", "GOGC=20")
	require.Len(t, once, 6)
	require.Equal(t, once, hashes("GOMAXPROCS=2", "GOGC=400"))
}

func TestCampaignPrintsItsSeedAndResults(t *testing.T) {
	t.Parallel()
	code, out, problems := windtunnel(t, "sim", "two-takers", "--seeds", "3")
	require.Zero(t, code, "%s%s", out, problems)
	out = regexp.MustCompile(`(?m)^.* runs, .*, states .*\n`).ReplaceAllString(out, "") // progress, on a slow machine
	require.Regexp(t, `base seed \d+, 1 scenarios\ncoverage: reached \d+ of `, out)
	require.Less(t, strings.Count(out, "\n"), 12, out)

	code, out, problems = windtunnel(t, "sim", "two-takers", "--seeds", "3", "-v")
	require.Zero(t, code, "%s%s", out, problems)
	require.Regexp(t, `two-takers +3 +\d+\.\d`, out)
}

func TestDoctorFindsNothingIfASeedHasOneTrace(t *testing.T) {
	need.NoRaceDetector(t)
	need.Long(t)
	t.Parallel()
	code, out, problems := windtunnel(t, "doctor", "everything", "--seed", "7", "--seeds", "1")
	require.Zero(t, code, "%s%s", out, problems)
	require.Equal(t, "seed 7: the same trace in 10 runs here and 30 in three other processes\n", out)

	code, _, problems = windtunnel(t, "doctor", "zzzz")
	require.Equal(t, 2, code)
	require.Regexp(t, `no scenario "zzzz"; .windtunnel scenarios. lists all \d+\n$`, problems)
	code, _, problems = windtunnel(t, "sim", "everythin")
	require.Equal(t, 2, code)
	require.Contains(t, problems, `no scenario "everythin"; similar names are everything; `)
	code, _, problems = windtunnel(t, "doctor", "woker-leaves")
	require.Equal(t, 2, code)
	require.Regexp(t, `no scenario "woker-leaves"; similar names are .*\bworker-leaves\b.*; .*lists all `, problems)
}

func TestScenariosAreListedWithTheirInvariants(t *testing.T) {
	t.Parallel()
	code, out, _ := windtunnel(t, "scenarios")
	require.Zero(t, code)
	require.Contains(t, out, "everything")
	require.Contains(t, out, "checks:")
}

func TestVetNamesWhatToUseInstead(t *testing.T) {
	folder := t.TempDir()
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644))
	}
	write("go.mod", "module example.com/x\n\ngo 1.26\n")
	write("x.go", `package x

import "time"

func Now() time.Time { return time.Now() }
`)
	c := command(t, "vet", "./...")
	c.Dir = folder
	out, err := c.CombinedOutput()
	require.Error(t, err)
	require.Equal(t, 1, c.ProcessState.ExitCode(), string(out))
	require.Contains(t, string(out), "x.go:5:")
	require.Contains(t, string(out), "env.Now")

	write("x.go", "package x\n")
	c = command(t, "vet")
	c.Dir = folder
	out, err = c.CombinedOutput()
	require.NoError(t, err, string(out))
}

func TestVersionNamesGoAndThePlatform(t *testing.T) {
	t.Parallel()
	code, out, _ := windtunnel(t, "version")
	require.Zero(t, code)
	require.True(t, strings.HasPrefix(out, "windtunnel "), out)
	require.Contains(t, out, "go1.")
}
