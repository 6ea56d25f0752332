// Command demo is `windtunnel demo` without the rest of windtunnel, so it compiles in half the time. In a clone:
//
//	go run ./cmd/demo [F1 to F9, or all]
//
// It reintroduces a known race by a build overlay, and shows how the simulator finds, shrinks and replays it. It writes
// only below out/demo, and has the exit codes of `windtunnel demo`.
//
//simvet:outside a command on a real machine
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/search/demo"
)

func main() { os.Exit(run(os.Args[1:])) }

func run(args []string) int {
	fault := "F4"
	if len(args) > 0 {
		fault = args[0]
	}
	if len(args) > 1 || strings.HasPrefix(fault, "-") {
		fmt.Fprint(os.Stderr, "usage: go run ./cmd/demo [FAULT | all]\n"+demo.List("  "))
		return exitcode.Usage
	}
	// SIGPIPE means that a reader such as head has ended. The demo then removes its programs, as after an interrupt.
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGPIPE}
	if !signal.Ignored(syscall.SIGHUP) {
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	defer stop()
	output, err := os.Stdout.Stat()
	terminal := err == nil && output.Mode()&os.ModeCharDevice != 0
	failure, failed := errors.AsType[*exitcode.Error](demo.Execute(ctx, fault, os.Stdout, terminal))
	if !failed {
		return exitcode.OK
	}
	if failure.Err != nil {
		fmt.Fprintln(os.Stderr, "demo:", failure.Err)
	}
	return failure.Code
}
