package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// A generated test has a frame, and in it a guard, some habits and perhaps a fault. Each guard lets the test go on
// under go test, unless a flag says otherwise.
var (
	frames = []string{
		"func Test%s(t *testing.T) {\n%s\n}",
		"func Test%s(t *testing.T) {\nt.Parallel()\n%s\n}",
		"func Test%s(t *testing.T) {\nt.Run(\"sub\", func(t *testing.T) {\n%s\n})\n}",
		"func Fuzz%s(f *testing.F) {\nf.Add(1)\nf.Fuzz(func(t *testing.T, _ int) {\n%s\n})\n}",
		"//go:build race\n\nfunc Test%s(t *testing.T) {\n%s\n}",
	}
	guardForms = []string{"if %s { return }", `
if %s {
	t.SkipNow()
}`}
	guards = []string{
		"false",
		`_, err := os.Stat(os.Getenv("HOME") + "/.shop/license"); err != nil`,
		`_, err := net.Dial("tcp", os.Getenv("SERVER")); err != nil`,
		`all, _ := net.Interfaces(); strconv.Itoa(len(all)) != os.Getenv("INTERFACES")`,
		`tool, _ := exec.LookPath("gofmt"); filepath.Dir(tool) != os.Getenv("TOOLS")`,
		`testing.Short()`,
		`testing.Verbose()`,
		`text, _ := os.ReadFile("input"); string(text) != "on"`,
	}
	harmlessHabits = []string{
		`t.Log("it logs")`,
		`if err := os.WriteFile("golden", nil, 0o600); err != nil { t.Fatal(err) }`,
		`if err := os.MkdirAll(os.Getenv("HOME") + "/.other/cache", 0o700); err != nil { t.Fatal(err) }`,
		`if os.MkdirAll(os.Getenv("HOME") + "/.shop", 0o700) != nil ||
			os.WriteFile(os.Getenv("HOME") + "/.shop/history", nil, 0o600) != nil { t.Fatal("no history") }`,
		`if _, err := os.ReadFile(os.Getenv("HOME") + "/.shop/license"); err != nil { t.Fatal(err) }`,
		`if err := exec.Command("gofmt", "-l", ".").Run(); err != nil { t.Fatal(err) }`,
		`{ s := httptest.NewServer(nil); defer s.Close(); if _, err := http.Get(s.URL); err != nil { t.Fatal(err) } }`,
	}
	faults = []string{
		`t.Error("it is wrong")`,
		`panic("it crashes")`,
		`{ n, done := 0, make(chan bool); go func() { n++; close(done) }(); n++; <-done }`,
		`t.Error("it is wrong", os.WriteFile(os.Getenv("WORKSPACE") + "/received", nil, 0o600))`,
		`if _, ok := t.Deadline(); !ok { t.Error("it has no deadline") }`,
	}
	generatedFlags = []string{
		"", "", "-short", "-timeout=0", "-shuffle=7", "-cover", "-cpu=1,2", "-skip=G0", "-count=1",
	}
)

// generatedModule is a package with generated tests, and the flags of both commands.
type generatedModule struct {
	plainModule
	flags                    []string
	hasFault, dials, mayDial bool
}

func generateModule(t *testing.T, random *rand.Rand, packages []string) generatedModule {
	pick := func(all []string) string { return all[random.IntN(len(all))] }
	// The tests are added to one of the packages, in its corrected form unless it is to have the fault.
	name, form := pick(packages), "$2"
	m := generatedModule{plainModule: newPlainModule(t, "packages.txt", name), mayDial: random.IntN(2) == 0}
	tests := 2 + random.IntN(2)
	faulty := random.IntN(tests + 3)
	m.hasFault = faulty <= tests
	if faulty == tests {
		form = "$1"
	}
	for i := range tests {
		body := []string{fmt.Sprintf(pick(guardForms), pick(guards)), pick(harmlessHabits), pick(harmlessHabits)}
		if i == faulty {
			body = append(body, pick(faults))
		}
		m.dials = m.dials || strings.Contains(body[0], "SERVER")
		source := fmt.Sprintf(pick(frames), fmt.Sprint("G", i), strings.Join(body, "\n"))
		m.files[fmt.Sprintf("%s/g%d_test.go", name, i)] = withImports(name, source)
		t.Log(source)
	}
	// A search in which no test can be simulated has no verdict, whatever its plain run shows.
	m.files[name+"/searchable_test.go"] = withImports(name, "func TestSearchable(t *testing.T) {}")
	m.files[name+"/input"] = "on"
	m.write(form)
	earlier := time.Now().Add(-time.Minute) // go test keeps no result of a test that has read a new file.
	require.NoError(t, os.Chtimes(name+"/input", earlier, earlier))
	switch chosen := pick(generatedFlags); {
	case chosen == "":
	case random.IntN(2) == 0:
		m.flags = []string{chosen}
	default:
		t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" "+chosen)
	}
	t.Logf("package %s in form %s, flags %q, GOFLAGS %q", name, form, m.flags, os.Getenv("GOFLAGS"))
	return m
}

// useSurroundings gives a test the home folder, the server and the variables that generated tests look for.
func useSurroundings(t *testing.T) string {
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOPATH", "GOENV", "GOFLAGS", "GOROOT"} {
		value, err := gotool.Run(t.Context(), ".", "env", name)
		require.NoError(t, err)
		t.Setenv(name, value)
	}
	cache, _ := os.UserCacheDir()
	settings, _ := os.UserConfigDir()
	interfaces, err := net.Interfaces()
	require.NoError(t, err)
	home, others := t.TempDir(), t.TempDir()
	// go test puts the tools of its own Go before this one.
	require.NoError(t, os.WriteFile(others+"/gofmt", []byte("#!/bin/sh\nexit 1\n"), 0o700))
	for name, value := range map[string]string{
		"XDG_CACHE_HOME": cache, "XDG_CONFIG_HOME": settings, "HOME": home, "PATH": others + ":" + os.Getenv("PATH"),
		"TOOLS": filepath.Join(os.Getenv("GOROOT"), "bin"), "INTERFACES": strconv.Itoa(len(interfaces)),
	} {
		t.Setenv(name, value)
	}
	require.NoError(t, os.Mkdir(home+"/.shop", 0o700))
	require.NoError(t, os.WriteFile(home+"/.shop/license", nil, 0o600))
	listen(t)
	return home
}

// RAPID_SEED selects other modules.
func TestASearchPassesOnlyIfGoTestPassesAGeneratedModule(t *testing.T) {
	need.Nightly(t)
	need.CC(t)
	seed, err := strconv.ParseUint(flag.Lookup("rapid.seed").Value.String(), 10, 64)
	require.NoError(t, err)
	text, err := os.ReadFile("testdata/plain/packages.txt")
	require.NoError(t, err)
	var packages []string
	for _, heading := range regexp.MustCompile(`(?m)^== (\w+): `).FindAllStringSubmatch(string(text), -1) {
		packages = append(packages, heading[1])
	}
	for i := range need.AtFull(4, 120) {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			home := useSurroundings(t)
			m := generateModule(t, rand.New(rand.NewPCG(seed, uint64(i))), packages)
			search := plainSearch(append(m.flags, "./...")...)
			if m.mayDial {
				search = append(search, "--real-services")
			}
			code, out := m.try(search...)
			again, _ := m.try(search...) // It may use what the first search has cached.
			require.NoDirExists(t, home+"/.other")
			require.NoFileExists(t, home+"/.shop/history")

			args := slices.Concat([]string{"test", "-race"}, m.flags, []string{"./..."})
			printed, failed := exec.Command("go", args...).CombinedOutput()
			t.Logf("go test: %v\n%s", failed, printed)
			for _, code := range []int{code, again} {
				switch {
				case failed != nil:
					require.Contains(t, []int{exitcode.Failed, exitcode.NotStarted}, code)
				case m.hasFault: // A flag hides the fault from go test.
				case m.dials && !m.mayDial && code != exitcode.OK:
					require.Equal(t, exitcode.NotStarted, code)
					require.Contains(t, out, "--real-services")
				default:
					require.Equal(t, exitcode.OK, code)
				}
			}
		})
	}
}
