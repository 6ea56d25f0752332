package main

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/sim/simvet"
)

// vetCommand checks packages against the determinism rules.
type vetCommand struct {
	Packages []string `arg:"" optional:"" help:"Packages, as for go vet; all below this directory by default."`
	Tags     string   `help:"Build tags, as for go vet." placeholder:"TAGS"`
}

// Run executes the command.
func (v *vetCommand) Run(c *console) error {
	defer c.exitOnInterrupt()()
	findings, err := simvet.Packages(simvet.Config{
		Dir: ".", Patterns: v.Packages, Tags: v.Tags, TestTasks: true,
	})
	for _, finding := range findings {
		c.printf("%s\n", finding)
	}
	if err != nil {
		return &exit{exitcode.Usage, err}
	}
	if len(findings) > 0 {
		return &exit{code: exitcode.Failed}
	}
	return nil
}

// versionCommand prints the version.
type versionCommand struct{}

// Run executes the command.
func (versionCommand) Run(c *console) error {
	c.printf("windtunnel %s\n", version())
	return nil
}

// version returns the version and platform of this program.
func version() string {
	name := "devel"
	if info, ok := debug.ReadBuildInfo(); ok {
		if info.Main.Version != "" {
			name = info.Main.Version
		}
		for _, setting := range info.Settings {
			if setting.Key == "vcs.revision" {
				name += " " + setting.Value
			}
		}
	}
	return fmt.Sprintf("%s %s %s/%s", name, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
