package main

import (
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/gotest/typetest"
)

// opsCommand writes a test of a type's operations.
type opsCommand struct {
	Type string `arg:"" help:"The type, after its package: ./pool.Pool, or Pool in this directory."`
}

// Help returns what --help prints besides the flags.
func (*opsCommand) Help() string {
	return "The test makes up concurrent programs of the type's methods (docs/testing/types.md). It is printed: " +
		"write it to a file of the package, such as pool_ops_test.go, or to an empty folder if the type belongs to " +
		"another module. Look at the constructor's arguments.\n"
}

// Run executes the command.
func (o *opsCommand) Run(c *console) error {
	defer c.exitOnInterrupt()()
	text, err := typetest.Write(".", o.Type)
	if err != nil {
		return &exit{exitcode.Usage, err}
	}
	if _, err := c.data.Write(text); err != nil {
		return &exit{exitcode.NotWritten, err}
	}
	return nil
}
