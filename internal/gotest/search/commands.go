package search

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/races/journey"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// seedCommand returns the command that repeats the run of a seed.
func (t Config) seedCommand(test run.Test, seed uint64) string {
	return t.searchCommand(test, fmt.Sprintf("--seed %d --seeds 1", seed))
}

// searchCommand returns the command that searches one test, with further flags.
func (t Config) searchCommand(test run.Test, flags string) string {
	flags = t.withFlags(" --run "+textfmt.ShellQuote(test.Pattern())+" "+flags) + t.With.Flags()
	if t.Races != nil {
		return "windtunnel races " + racesArguments(*t.Races, flags)
	}
	return "windtunnel test " + test.Package.Path + flags
}

// racesArguments returns those of windtunnel races, with further flags that each have a space in front.
func racesArguments(settings journey.Settings, flags string) string {
	quoted := func(words []string) (text string) {
		for _, word := range words {
			text += " " + textfmt.ShellQuote(word)
		}
		return text
	}
	return textfmt.ShellQuote(settings.File) + flags + quoted(settings.Flags()) + " --" +
		quoted(append([]string{settings.Program}, settings.Args...))
}

// replayCommand returns the command that replays a failure file.
func (t Config) replayCommand(path string) string {
	return t.withFlags("windtunnel test --replay "+textfmt.ShellQuote(shortPath(path))) + t.replayFlags()
}

// verifyCommand returns the command that finds out whether the failure of a file is fixed.
func (t Config) verifyCommand(path string) string {
	return Config{Tags: t.Tags}.withFlags("windtunnel verify "+textfmt.ShellQuote(shortPath(path))) + t.replayFlags()
}

// Selection returns the arguments that decide which tests are searched, and how they are built.
func (t Config) Selection(packages []string) string {
	selection := slices.Sorted(slices.Values(packages))
	if t.Pattern != "." {
		selection = append(selection, "--run="+textfmt.ShellQuote(t.Pattern))
	}
	if t.Changed != "" {
		selection = append(selection, "--changed-since="+textfmt.ShellQuote(t.Changed))
	}
	flags := strings.TrimSpace(t.withFlags(strings.Join(selection, " ")) + t.With.Flags())
	if t.Races != nil {
		return racesArguments(*t.Races, " "+flags)
	}
	return flags
}

// withFlags adds the flags that decide what a test does, but not those of its servers, which failure files have.
func (t Config) withFlags(command string) string {
	for _, flag := range []struct{ name, value string }{{"tags", t.Tags}, {"skip", t.Without}} {
		if flag.value != "" {
			command += " --" + flag.name + "=" + textfmt.ShellQuote(flag.value)
		}
	}
	for _, flag := range []struct {
		name string
		set  bool
	}{{"race", t.Race}, {"short", t.Short}, {"outside", t.Outside}, {"long-delays", t.LongDelays}} {
		if flag.set {
			command += " --" + flag.name
		}
	}
	return command
}

// shortPath returns a path relative to the working directory, if it is below it.
func shortPath(path string) string {
	if short, err := filepath.Rel(workingFolder(), path); err == nil && filepath.IsLocal(short) {
		return short
	}
	return path
}

// repeatCommand returns the command that repeats a failing run: its seed, or the search up to it if earlier runs have
// guided it.
func (s *Engine) repeatCommand(test run.Test, found explore.Found) string {
	if !test.Plans.Has(found.Seed) {
		return s.seedCommand(test, found.Seed)
	}
	command := s.searchCommand(test, fmt.Sprintf("--seed %d --seeds %d --for %v", s.Base, found.Index+1, 10*s.For))
	if len(s.knowledge.Stored[test.ScenarioName()]) > 0 {
		command += "  # with --out and the corpus that this search started from"
	}
	return command
}

// replayFlags returns those that a replay needs for its servers: none, unless they have a setup command.
func (t Config) replayFlags() string {
	if t.With.Setup == "" {
		return ""
	}
	return t.With.Flags()
}
