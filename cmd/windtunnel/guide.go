package main

import (
	_ "embed"
	"regexp"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
)

// guidePage is the page of the manual for coding agents. It has no links, because its reader has no manual.
//
//go:embed guide.md
var guidePage string

// guideCommand prints the guide.
type guideCommand struct{}

// Run executes the command.
func (guideCommand) Run(c *console.Console) error {
	markers := regexp.MustCompile(`(?m)^<!-- .* -->\n`)
	c.Printf("%s", markers.ReplaceAllString(guidePage, ""))
	return nil
}
