package container

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A call describes an invocation of windtunnel, and its method command returns the docker command line that repeats the
// invocation in a container. Here a shell function stands in for docker, and prints its arguments.
func TestAShellPassesTheArgumentsUnchanged(t *testing.T) {
	need.Unix(t)
	need.Program(t, "sh")
	c := call{
		goos: "darwin", version: "v1.2.3", folder: "/Users/ann/my shop/api",
		mounts: []mount{{"/Users/ann/my shop", "/src"}},
		args:   []string{"test", "./...", "--run", `^TestA\.b$`, "--setup=psql -c 'SELECT 1'", ""},
	}
	const docker = `docker() { if [ "$1" = build ]; then echo "image-of-$4"; else printf '%s\n' "$@"; fi; }; `
	printed, err := exec.Command("sh", "-c", docker+c.command()).CombinedOutput()
	require.NoError(t, err, "%s", printed)
	want := []string{
		"run", "--rm", "--init", "-v", "/Users/ann/my shop:/src", "-w", "/src/api", "-v", "windtunnel:/cache",
		"image-of-VERSION=v1.2.3", "windtunnel",
	}
	require.Equal(t, strings.Join(append(want, c.args...), "\n")+"\n", string(printed))
}

func TestTheCommandForPowerShell(t *testing.T) {
	c := call{
		goos: "windows", folder: `C:\Ann's\shop\api\v2`, mounts: []mount{{`C:\Ann's\shop`, "/src"}},
		args: []string{"test", `.\...`, "--run", `a\.b`, "--out=a.b"},
	}
	require.Equal(t, `docker run --rm --init -v 'C:\Ann''s\shop:/src' -w /src/api/v2 -v windtunnel:/cache `+
		`$(docker build -q --build-arg VERSION=latest '`+buildContext+`') `+
		`windtunnel test ./... --run 'a\.b' '--out=a.b'`, c.command())
}

func TestAnUnpublishedBuildGetsTheLatestVersion(t *testing.T) {
	for _, version := range []string{"", "(devel)", "v0.0.0-20260101000000-0123456789ab+dirty"} {
		require.Contains(t, call{version: version}.command(), " VERSION=latest ")
	}
}

func TestTheWholeProjectIsMounted(t *testing.T) {
	root := t.TempDir()
	inner := filepath.Join(root, "shop", "simtests")
	require.NoError(t, os.MkdirAll(inner, 0o750))
	for _, folder := range []string{inner, filepath.Dir(inner)} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, "go.mod"), nil, 0o600))
	}
	if projectRoot(root) == root { // Otherwise the temporary folder lies in a project itself.
		require.Equal(t, filepath.Dir(inner), projectRoot(inner))
	}
	require.NoError(t, os.Mkdir(filepath.Join(root, ".git"), 0o750))
	require.Equal(t, root, projectRoot(inner))
	t.Chdir(inner)
	require.Contains(t, Command(), " -w /src/shop/simtests ")
}

func TestTheDockerfileMatchesThePrintedCommand(t *testing.T) {
	_, folder, _ := strings.Cut(buildContext, "#:")
	image, err := os.ReadFile(filepath.Join("../../..", folder, "Dockerfile"))
	require.NoError(t, err)
	for _, text := range []string{"ARG VERSION=", "WORKDIR " + sourceFolder, "XDG_CACHE_HOME=" + cacheFolder} {
		require.Contains(t, string(image), text)
	}
	require.Contains(t, string(image), "\nENV GOTOOLCHAIN=auto\n", "a module may require another Go")
	text, err := os.ReadFile(filepath.Join("../../..", folder, "devcontainer.json"))
	require.NoError(t, err)
	var settings struct{ RemoteUser string }
	require.NoError(t, json.Unmarshal(text, &settings))
	require.Contains(t, string(image), "\nUSER "+settings.RemoteUser+"\n")
}

// writeFiles returns a new folder with some files.
func writeFiles(t *testing.T, files map[string]string) string {
	root := t.TempDir()
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o750))
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
	}
	return root
}

func TestReplacedModulesAndWorkspacesAreMounted(t *testing.T) {
	home := writeFiles(t, map[string]string{
		"shop/.git": "", "shop/go.work": "use .\nuse ../tools\n", "shop/inner/go.mod": "", "private/key": "",
		"shop/go.mod":  "replace a => ./inner\nreplace b => ../missing\nreplace c => d v1.0.0\n",
		"tools/go.mod": "replace e => ../forks/e\n", "forks/e/go.mod": "",
	})
	var want []mount
	for _, name := range []string{"forks/e", "shop", "tools"} {
		want = append(want, mount{filepath.Join(home, name), "/src/" + name})
	}
	require.Equal(t, want, projectMounts(filepath.Join(home, "shop")))
}

func TestPathsInArgumentsAreTranslated(t *testing.T) {
	shop := filepath.Join(writeFiles(t, map[string]string{"shop/testdata/a.json": "", "shop.json": ""}), "shop")
	t.Chdir(shop)
	c := call{
		goos: runtime.GOOS, folder: shop, mounts: []mount{{shop, "/src"}},
		args: []string{filepath.Join(shop, "testdata", "a.json"), "--out=" + shop, "../shop.json", "./..."},
	}
	c.mountNamedFiles()
	require.Contains(t, c.command(), shop+".json:/mnt/2/shop.json")
	require.Contains(t, c.command(), " windtunnel /src/testdata/a.json '--out=/src' /mnt/2/shop.json ./...")

	c = call{goos: "windows", mounts: []mount{{`C:\shop`, "/src"}}}
	require.Equal(t, "/src/a/B.json", c.translate(`c:\shop\a\B.json`))
	require.Equal(t, "testdata/a.json", c.translate(`testdata\a.json`))
}
