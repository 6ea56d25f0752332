// Package manual_test runs the commands and programs of the manual as they are written.
package manual_test

import (
	"archive/zip"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

const module = "github.com/windtunnel/windtunnel"

// TestTheGuidesRunAsTheyAreWritten installs the command and runs each guide literally. The go command there can reach
// only this checkout, as the latest version of our modules, and the module cache with all other modules.
func TestTheGuidesRunAsTheyAreWritten(t *testing.T) {
	need.Nightly(t)
	// byDefault leaves the plain run on, as users have it. The variable environment turns it off, unless the full test
	// suite is running; need.AtFull returns its second argument in that case.
	byDefault := append(userEnvironment(t), "WINDTUNNEL_NO_PLAIN=false")
	environment := append(slices.Clip(byDefault), "WINDTUNNEL_NO_PLAIN="+need.AtFull("true", "false"))
	install := exec.Command("go", "install", module+"/cmd/windtunnel@latest")
	install.Dir, install.Env = t.TempDir(), environment
	printed, err := install.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	guides := []string{
		"docs/simulation/tutorial.md", "docs/simulation/protocols.md", "docs/simulation/verify.md",
		"docs/testing/types.md",
		"internal/dev/e2e/manual/testdata/data-race.md", "internal/dev/e2e/manual/testdata/graceful-stop.md",
	}
	for _, guide := range guides {
		t.Run(filepath.Base(guide), func(t *testing.T) { runGuide(t, guide, t.TempDir(), environment) })
	}
	t.Run("clusters.md", func(t *testing.T) {
		need.Full(t)
		runGuide(t, "docs/testing/clusters.md", t.TempDir(), environment)
	})
	for _, guide := range []string{"databases.md", "transactions.md"} {
		t.Run(guide, func(t *testing.T) {
			need.Full(t)
			need.Postgres(t)
			runGuide(t, "docs/testing/"+guide, t.TempDir(), environment)
		})
	}
	t.Run("fuzzing.md", func(t *testing.T) {
		need.Full(t)
		runGuide(t, "docs/simulation/fuzzing.md", copyRaftStore(t, environment), environment)
	})
	t.Run("README.md", func(t *testing.T) { runGuide(t, "README.md", newModule(t, "example.com/bank"), byDefault) })
	t.Run("guide.md", func(t *testing.T) {
		runGuide(t, "cmd/windtunnel/guide.md", newModule(t, "example.com/stock"), environment)
	})
	t.Run("getting-started.md", func(t *testing.T) { adopt(t, environment) })
}

// newModule returns the folder of a module without requirements, for a page that starts in the reader's own module.
func newModule(t *testing.T, name string) string {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "go.mod"), []byte("module "+name+"\n\ngo 1.27\n"), 0o600))
	return folder
}

// copyRaftStore returns a git repository with a copy of examples/raftstore, which gets windtunnel as a user does.
func copyRaftStore(t *testing.T, environment []string) string {
	const example = "examples/raftstore"
	fetched, err := exec.Command("go", "-C", example, "mod", "download").CombinedOutput()
	require.NoError(t, err, "go mod download: %s", fetched)
	folder := filepath.Join(t.TempDir(), "store")
	require.NoError(t, os.CopyFS(folder, os.DirFS(example)))
	prepare := exec.Command("sh", "-ec", fmt.Sprintf(`
		go mod edit -module example.com/store -dropreplace %[1]s -require %[1]s@%[2]s
		rm -r cmd && go mod download %[1]s && go list -mod=mod -test -deps . >/dev/null
		git init -q && git config user.name reader && git config user.email reader@example.com
		git config commit.gpgsign false && git add . && git commit -qm 'copy the example' && git tag good`,
		module, servedVersion))
	prepare.Dir, prepare.Env = folder, environment
	printed, err := prepare.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	return folder
}

// oldService is a test module that declares Go 1.21, and requires an earlier release of a module that windtunnel
// requires, too.
const oldService = "internal/dev/e2e/manual/testdata/service"

// adopt follows the page "Getting started" in a copy of oldService. It checks that the only new requirement of that
// module is windtunnel's module assert.
func adopt(t *testing.T, environment []string) {
	folder := t.TempDir()
	require.NoError(t, os.CopyFS(folder, os.DirFS(oldService)))
	runGuide(t, "docs/start/getting-started.md", folder, environment)
	const format = "{{.Path}} {{if .Main}}{{.GoVersion}}{{else}}{{.Version}}{{end}}"
	list := exec.Command("go", "list", "-m", "-f", format, "all")
	list.Dir, list.Env = folder, environment
	printed, err := list.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	require.Equal(t, "example.com/shop 1.21\n"+module+"/assert "+servedVersion+"\ngolang.org/x/sync v0.7.0\n",
		string(printed))
}

// runGuide writes the files of a page to a folder, runs its commands there, and compares their output.
func runGuide(t *testing.T, guide, folder string, environment []string) {
	text, err := os.ReadFile(guide)
	require.NoError(t, err)
	commands := 0
	for _, block := range codeBlocks(string(text)) {
		if language, name, _ := strings.Cut(block.info, " "); name != "" && language != "diff" {
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(folder, name)), 0o750))
			require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(block.text), 0o600))
			continue
		}
		if name, isChange := strings.CutPrefix(block.info, "diff "); isChange {
			patch(t, filepath.Join(folder, name), block.text)
			continue
		}
		require.Equal(t, "console", block.info, "the guide has a kind of block that this test cannot run")
		for _, command := range strings.Split("\n"+block.text, "\n$ ")[1:] {
			command, shown, _ := strings.Cut(strings.ReplaceAll(command, " \\\n", " "), "\n")
			run := exec.Command("sh", "-c", command)
			run.Dir, run.Env = folder, environment
			printed, _ := run.CombinedOutput() // a command may fail; its output is compared either way
			t.Logf("$ %s\n%s", command, printed)
			require.Regexp(t, outputPattern(shown), steady(string(printed)), "$ %s", command)
			commands++
		}
	}
	require.NotZero(t, commands)
}

// patch applies a diff without line numbers to a file. Its hunks are separated by "@@", and each must match once.
func patch(t *testing.T, file, diff string) {
	content, err := os.ReadFile(file)
	require.NoError(t, err)
	text := string(content)
	for hunk := range strings.SplitSeq(diff, "@@\n") {
		var before, after string
		for line := range strings.Lines(hunk) {
			switch line[0] {
			case '-':
				before += line[1:]
			case '+':
				after += line[1:]
			default:
				line = strings.TrimPrefix(line, " ")
				before, after = before+line, after+line
			}
		}
		require.Equal(t, 1, strings.Count(text, before), "%s must contain this once:\n%s", file, before)
		text = strings.Replace(text, before, after, 1)
	}
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}

// block is a fenced block of a page: "go NAME", "python NAME" or "sh NAME" is a file, "diff NAME" changes one, and
// "console" has commands and their output.
type block struct{ info, text string }

func codeBlocks(page string) []block {
	var found []block
	for _, m := range regexp.MustCompile("(?ms)^```(\\S[^\n]*)\n(.*?)^```$").FindAllStringSubmatch(page, -1) {
		found = append(found, block{m[1], m[2]})
	}
	return found
}

// outputPattern returns a pattern for the output that a page shows: "..." matches any text, and any number of lines
// when it stands alone on a line.
func outputPattern(shown string) string {
	var pattern strings.Builder
	for line := range strings.Lines(strings.TrimSpace(steady(shown)) + "\n") {
		line = strings.TrimSuffix(line, "\n")
		if line == "..." {
			pattern.WriteString(`(?s:.*)`)
			continue
		}
		pattern.WriteString(strings.ReplaceAll(regexp.QuoteMeta(line), `\.\.\.`, `.*`) + `\n`)
	}
	return `^` + strings.TrimPrefix(pattern.String(), `\n`) + `$`
}

// steady replaces the real durations in go test's output. It removes trailing spaces, and the progress of shrinking,
// which only a busy machine prints.
func steady(output string) string {
	output = regexp.MustCompile(`(?m)^\S+: shrinking, \d+ of .*\n`).ReplaceAllString(output, "")
	output = regexp.MustCompile(`\(\d+\.\d+s\)`).ReplaceAllString(output, "(0.00s)")
	return regexp.MustCompile(`(?m)(?:\s+\d+\.\d+s)?[ \t]*$`).ReplaceAllString(output, "")
}

// userEnvironment returns the environment of a user's go command: no workspace, no network. It keeps the module cache
// and the build flags: if they changed, all dependencies would be compiled again.
func userEnvironment(t *testing.T) []string {
	t.Helper()
	// go test has fetched only what this package's test needs; the command needs more modules.
	fetched, err := exec.Command("go", "mod", "download").CombinedOutput()
	require.NoError(t, err, "go mod download: %s", fetched)
	fetched, err = exec.Command("go", "-C", oldService, "mod", "download").CombinedOutput()
	require.NoError(t, err, "go mod download: %s", fetched)
	fetch := exec.Command("go", "mod", "download", postgresDriver)
	fetch.Dir = t.TempDir() // our go.sum stays as it is
	fetched, err = fetch.CombinedOutput()
	require.NoError(t, err, "go mod download: %s", fetched)
	out, err := exec.Command("go", "env", "GOMODCACHE").Output()
	require.NoError(t, err)
	cache := strings.TrimSpace(string(out))
	t.Cleanup(func() { removeServed(t, cache) })
	proxy := filepath.ToSlash(t.TempDir())
	serve(t, proxy, ".", sources(t))
	serve(t, proxy, "assert", []string{"assert.go", "doc.go", "go.mod"})
	commands := t.TempDir()
	return append(os.Environ(), "GOBIN="+commands, "PATH="+commands+string(os.PathListSeparator)+os.Getenv("PATH"),
		"GOPROXY=file://"+proxy+",file://"+filepath.ToSlash(cache)+"/cache/download", "GOMODCACHE="+cache,
		"GOSUMDB=off", "GOENV=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -modcacherw", "GOWORK=off", "GOTOOLCHAIN=local")
}

// servedVersion is the only version of our modules that a guide can get. It is new each time, because the module cache
// assumes that a version never changes.
var servedVersion = fmt.Sprint("v0.0.", rand.Uint32())

// removeServed removes servedVersion from the module cache.
func removeServed(t *testing.T, cache string) {
	for _, served := range []string{module, module + "/assert"} {
		require.NoError(t, os.RemoveAll(filepath.Join(cache, served+"@"+servedVersion)))
		downloads := filepath.Join(cache, "cache", "download", served, "@v")
		files, err := filepath.Glob(filepath.Join(downloads, servedVersion+".*"))
		require.NoError(t, err)
		for _, file := range append(files, filepath.Join(downloads, "list")) { // The go command writes the list again.
			require.NoError(t, os.RemoveAll(file))
		}
	}
}

// serve writes files of the module in root to a folder in the layout of a module proxy.
func serve(t *testing.T, proxy, root string, files []string) {
	t.Helper()
	version := servedVersion
	served := path.Join(module, root)
	folder := filepath.Join(proxy, filepath.FromSlash(served), "@v")
	require.NoError(t, os.MkdirAll(folder, 0o750))
	requirements, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	for name, text := range map[string]string{
		"list": version + "\n", version + ".mod": string(requirements),
		version + ".info": fmt.Sprintf(`{"Version":%q,"Time":"2026-01-01T00:00:00Z"}`, version),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	archive, err := os.Create(filepath.Join(folder, version+".zip"))
	require.NoError(t, err)
	packed := zip.NewWriter(archive)
	for _, name := range files {
		text, err := os.ReadFile(filepath.Join(root, name))
		require.NoError(t, err)
		entry, err := packed.Create(served + "@" + version + "/" + filepath.ToSlash(name))
		require.NoError(t, err)
		_, err = entry.Write(text)
		require.NoError(t, err)
	}
	require.NoError(t, packed.Close())
	require.NoError(t, archive.Close())
}

// sources lists the files of this module's packages that a user's build needs.
func sources(t *testing.T) (names []string) {
	t.Helper()
	const files = `{{$p := .}}{{range .GoFiles}}{{$p.Dir}}/{{.}}{{"\n"}}{{end}}` +
		`{{range .EmbedFiles}}{{$p.Dir}}/{{.}}{{"\n"}}{{end}}`
	list := exec.Command("go", "list", "-f", files, module+"/...")
	out, err := list.Output()
	require.NoError(t, err)
	root, err := filepath.Abs(".")
	require.NoError(t, err)
	for line := range strings.Lines(string(out)) {
		name, err := filepath.Rel(root, strings.TrimSpace(line))
		require.NoError(t, err)
		names = append(names, name)
	}
	names = append(names, "go.mod")
	slices.Sort(names)
	return slices.Compact(names) // a Go file may be embedded, too
}
