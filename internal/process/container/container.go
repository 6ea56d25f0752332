package container

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
)

const (
	// buildContext is the folder with the Dockerfile, as docker build takes it from git.
	buildContext = "https://github.com/windtunnel/windtunnel.git#:deploy/devcontainer"
	// sourceFolder and cacheFolder are the image's folders for the user's code and for all caches.
	sourceFolder, cacheFolder = "/src", "/cache"
)

// Command returns a line for the shell that builds the image, and repeats this process's command in it. On Windows,
// the line is for PowerShell.
func Command() string {
	c := call{goos: runtime.GOOS, root: ".", args: os.Args[1:]}
	if info, ok := debug.ReadBuildInfo(); ok {
		c.version = info.Main.Version
	}
	if folder, err := os.Getwd(); err == nil {
		c.root = projectRoot(folder)
		c.below = strings.TrimPrefix(folder, c.root)
	}
	return c.command()
}

// projectRoot returns the root of the repository that has a folder, or else of its outermost module, or else the
// folder. Tests need more than their own folder: go.mod, the programs that they start, and the history.
func projectRoot(folder string) string {
	has := func(folder, name string) bool {
		_, err := os.Stat(filepath.Join(folder, name))
		return err == nil
	}
	root := folder
	for ; folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if has(folder, ".git") {
			return folder
		}
		if has(folder, "go.mod") || has(folder, "go.work") {
			root = folder
		}
	}
	return root
}

// A call is a command of windtunnel, with the place where it was typed.
type call struct {
	goos    string
	version string   // of windtunnel's module, if the binary knows it
	root    string   // the folder that is mounted
	below   string   // the working folder, relative to root
	args    []string // without the name of the program
}

func (c call) command() string {
	version := c.version
	if !strings.HasPrefix(version, "v") || strings.HasSuffix(version, "+dirty") { // go install cannot get these.
		version = "latest"
	}
	below, args := c.below, make([]string, len(c.args))
	if c.goos == "windows" {
		below = strings.ReplaceAll(below, `\`, "/")
	}
	for i, arg := range c.args {
		if c.goos == "windows" && (strings.HasPrefix(arg, `.\`) || strings.HasPrefix(arg, `..\`)) {
			arg = strings.ReplaceAll(arg, `\`, "/") // In other arguments, a backslash may belong to a pattern.
		}
		args[i] = c.quote(arg)
	}
	return strings.Join(append([]string{
		"docker run --rm --init",
		"-v", c.quote(c.root + ":" + sourceFolder), "-w", c.quote(path.Join(sourceFolder, below)),
		"-v windtunnel:" + cacheFolder,
		"$(docker build -q --build-arg", c.quote("VERSION=" + version), c.quote(buildContext) + ")",
		"windtunnel",
	}, args...), " ")
}

// plainWord matches what neither a POSIX shell nor PowerShell changes. PowerShell splits a flag at a dot.
var plainWord = regexp.MustCompile(`^(-[\w-]*|[\w./][\w./:=-]*)$`)

func (c call) quote(word string) string {
	switch {
	case plainWord.MatchString(word):
		return word
	case c.goos == "windows":
		return "'" + strings.ReplaceAll(word, "'", "''") + "'"
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
