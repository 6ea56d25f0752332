package firewall

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// dispensable lists the file changes that common tools make only for their own bookkeeping, and can do without. The
// pattern tool matches the result of toolOf, and the pattern change matches the kind of a change followed by its path.
var dispensable = []struct{ tool, change *regexp.Regexp }{
	// These commands refresh the index if they get its lock. The go command runs git status.
	{regexp.MustCompile(`(^|/)git (status|diff|describe)$`), regexp.MustCompile(`/index\.lock$`)},
	// git clone copies the objects to which it cannot make hard links.
	{regexp.MustCompile(`(^|/)git clone$`), regexp.MustCompile(`^link .*/objects/`)},
	// Delve saves its settings and its history.
	{regexp.MustCompile(`(^|/)dlv$`), regexp.MustCompile(``)},
	// Go's tools save their telemetry.
	{regexp.MustCompile(`(^|/)(go|gofmt)$|/pkg/tool/`), regexp.MustCompile(`/go/telemetry|/\.config(/go)?$`)},
	// Python, under any name, caches byte code.
	{regexp.MustCompile(``), regexp.MustCompile(`/__pycache__(/|$)`)},
}

// isDispensable reports whether a change of a file is listed in dispensable. what is the kind of change, such as
// "link". command is the command line of the process that makes the change.
func isDispensable(what, file string, command []string) bool {
	tool := toolOf(command)
	for _, d := range dispensable {
		if d.tool.MatchString(tool) && d.change.MatchString(what+" "+file) {
			return true
		}
	}
	return false
}

// toolOf returns the program of a command. For git, it appends the subcommand. For git clone --local it also appends
// that flag, because such a clone fails without hard links.
func toolOf(command []string) string {
	if path.Base(command[0]) != "git" {
		return command[0]
	}
	subcommand := gitSubcommand(command[1:])
	if subcommand == "clone" && (slices.Contains(command, "--local") || slices.Contains(command, "-l")) {
		subcommand += " --local"
	}
	return command[0] + " " + subcommand
}

// gitSubcommand returns the first argument of git that is not an option.
func gitSubcommand(args []string) string {
	for i := 0; i < len(args); i++ {
		if args[i] == "-c" || args[i] == "-C" {
			i++
		} else if !strings.HasPrefix(args[i], "-") {
			return args[i]
		}
	}
	return ""
}
