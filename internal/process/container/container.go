package container

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

const (
	// buildContext is the folder with the Dockerfile, as docker build takes it from git.
	buildContext = "https://github.com/windtunnel/windtunnel.git#:deploy/devcontainer"
	// sourceFolder and cacheFolder are the image's folders for the user's code and for all caches.
	sourceFolder, cacheFolder = "/src", "/cache"
)

// Command returns a shell command line that builds windtunnel's Docker image, and repeats this process's command in a
// container. On Windows, the line is for PowerShell.
func Command() string {
	c := call{goos: runtime.GOOS, folder: ".", mounts: []mount{{".", sourceFolder}}, args: slices.Clone(os.Args[1:])}
	if info, ok := debug.ReadBuildInfo(); ok {
		c.version = info.Main.Version
	}
	if folder, err := os.Getwd(); err == nil {
		c.folder, c.mounts = folder, projectMounts(folder)
		c.mountNamedFiles()
	}
	return c.command()
}

// A call is an invocation of windtunnel, with the system and the folder in which it was typed.
type call struct {
	goos    string
	version string // the version of windtunnel's module, if the binary knows it
	folder  string // the working folder
	mounts  []mount
	args    []string // without the name of the program
}

func (c call) command() string {
	version := c.version
	// go install cannot fetch a development build.
	if !strings.HasPrefix(version, "v") || strings.HasSuffix(version, "+dirty") {
		version = "latest"
	}
	words := []string{"docker run --rm --init"}
	for _, m := range c.mounts {
		words = append(words, "-v", c.quote(m.host+":"+m.container))
	}
	words = append(words, "-w", c.quote(c.translate(c.folder)), "-v windtunnel:"+cacheFolder,
		"$(docker build -q --build-arg", c.quote("VERSION="+version), c.quote(buildContext)+")", "windtunnel")
	for _, arg := range c.args {
		flag := flagPrefix.FindString(arg)
		words = append(words, c.quote(flag+c.translate(arg[len(flag):])))
	}
	return strings.Join(words, " ")
}

// flagPrefix matches what precedes the value in "--flag=value".
var flagPrefix = regexp.MustCompile(`^--?[\w-]+=`)

// translate returns a path as the container sees it, and any other word unchanged.
func (c call) translate(word string) string {
	slashed, equal := func(s string) string { return s }, func(a, b string) bool { return a == b }
	if c.goos == "windows" {
		slashed, equal = strings.NewReplacer(`\`, "/").Replace, strings.EqualFold
	}
	name := slashed(word) + "/"
	for _, m := range c.mounts {
		if prefix := slashed(m.host) + "/"; len(name) >= len(prefix) && equal(name[:len(prefix)], prefix) {
			return path.Join(m.container, name[len(prefix):])
		}
	}
	// A backslash may also belong to a pattern. The word counts as a path only if it begins with an existing folder.
	if first, _, _ := strings.Cut(name, "/"); first != "" && exists(".", first) {
		return slashed(word)
	}
	return word
}

// mountNamedFiles adds a mount for each file outside of the project that an argument names, such as a download.
func (c *call) mountNamedFiles() {
	for i, arg := range c.args {
		flag := flagPrefix.FindString(arg)
		file, _ := filepath.Abs(arg[len(flag):])
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || isMounted(c.mounts, file) {
			continue
		}
		c.mounts = append(c.mounts, mount{file, path.Join("/mnt", strconv.Itoa(i), filepath.Base(file))})
		c.args[i] = flag + file
	}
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
