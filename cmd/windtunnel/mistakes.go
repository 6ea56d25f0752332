package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/loadcmd"
)

// otherNames maps the flag names of other load-test tools to their equivalents in windtunnel.
var otherNames = map[string]string{
	"--duration": "--for 30s", "--time": "--for 30s", "--run-time": "--for 30s", "-t": "--for 30s",
	"--vus": "--users 20", "--concurrency": "--users 20", "--connections": "--users 20", "-c": "--users 20",
	"--body": "-d TEXT", "--request": "-X POST", "--targets": "a job file: `windtunnel init --vegeta FILE` writes it",
	"--requests": manyRequests, "-n": manyRequests, "--output": "--out FILE", "-o": "--out FILE",
	"--rps": "--rate 100/s", "--qps": "--rate 100/s", "--stage": "--stages 0..100/s:30s,100/s:1m",
	"-e": variables, "--env": variables, "--summary-export": "--out FILE", "--http-debug": "--once",
	"--insecure-skip-tls-verify": "--insecure", "-i": "--iterations 100",
}

// Replacements in otherNames that several flags share.
const (
	manyRequests = "--rate and --for, or --users and --iterations: 10 users with 100 each send 1000 requests"
	variables    = "NAME=VALUE before the command, and ${env.NAME} in the job file"
)

// explainMistake returns what to write instead of a command line that cannot be parsed.
func explainMistake(err error, args []string) error {
	var wrong *kong.ParseError
	if !errors.As(err, &wrong) || wrong.Context == nil {
		return err
	}
	text := err.Error()
	if argument, is := strings.CutPrefix(text, "unexpected argument "); is {
		if whole := splitValue(wrong.Context, args, argument); whole != "" {
			return fmt.Errorf("unexpected argument %s: put a value with spaces in quotes: %s", argument, whole)
		}
		if loadcmd.IsURL(argument) {
			return fmt.Errorf("unexpected argument %s: write windtunnel run %[1]s", argument)
		}
	}
	if rest, is := strings.CutPrefix(text, "unknown flag "); is {
		name, _, _ := strings.Cut(rest, ",")
		if wrong.Context.Selected() != nil && wrong.Context.Selected().Name == "test" {
			return fmt.Errorf("%w; a flag of your tests goes after -args", err)
		}
		if ours, known := otherNames[name]; known && wrong.Context.Command() != "" {
			return fmt.Errorf("unknown flag %s: write %s", name, ours)
		}
	}
	return err
}

// helpAfter returns the command that shows the help for a command line that cannot be parsed.
func helpAfter(err error) string {
	var wrong *kong.ParseError
	if errors.As(err, &wrong) && wrong.Context != nil {
		if command := wrong.Context.Selected(); command != nil {
			return "windtunnel " + command.Name + " --help"
		}
	}
	return "windtunnel --help"
}

// splitValue detects an argument that a shell has split off an unquoted flag value, as in --rate 100 per second. It
// returns the flag with its whole value in quotes, or "".
func splitValue(parsed *kong.Context, args []string, argument string) string {
	at := slices.Index(args, argument)
	isFlag := func(s string) bool { return len(s) > 1 && s[0] == '-' }
	begin := at - 1
	for begin >= 0 && !isFlag(args[begin]) {
		begin--
	}
	if begin < 0 || begin == at-1 && !strings.Contains(args[begin], "=") {
		return ""
	}
	name, value, _ := strings.Cut(args[begin], "=")
	known := slices.ContainsFunc(parsed.Flags(), func(f *kong.Flag) bool {
		return !f.IsBool() && (name == "--"+f.Name || f.Short != 0 && name == "-"+string(f.Short))
	})
	if !known {
		return ""
	}
	end := at
	for end < len(args) && !isFlag(args[end]) {
		end++
	}
	return fmt.Sprintf("%s '%s'", name, strings.TrimSpace(value+" "+strings.Join(args[begin+1:end], " ")))
}
