// Command windtunnel runs distributed load tests, and searches its own control plane for races.
//
//	windtunnel run JOB.yaml                run a load test; without --gate, in a cluster of this process
//	windtunnel init [JOB.yaml]             write a job file to start from
//	windtunnel report RESULTS.json         make an HTML page of a result
//	windtunnel follow|status|cancel JOB    watch, query or end a job that a gate runs
//	windtunnel set JOB --rate 200/s        change the rate of a running job, or pause it
//	windtunnel list                        list the jobs of a gate
//	windtunnel compare A.json B.json       compare the results of two runs
//	windtunnel up                          run a local cluster until it is interrupted
//	windtunnel gate|manager|worker         run one node of a cluster
//	windtunnel token ROLE                  print a token with which nodes join a cluster with certificates
//	windtunnel ledger ACTION DIR           inspect, verify, compact or back up what a gate has stored
//	windtunnel target                      run an HTTP server to test against
//	windtunnel test [PACKAGE...]           search ordinary Go tests for races, deadlocks and wrong results
//	windtunnel ops PACKAGE.TYPE            write a test that finds the concurrency bugs of a type
//	windtunnel sim [SCENARIO...]           search the control plane for races, in simulation
//	windtunnel replay FAILURE.json         replay a recorded failure
//	windtunnel doctor SCENARIO             find out why one seed has several traces
//	windtunnel scenarios                   list what can be simulated
//	windtunnel vet [PACKAGE...]            check packages against the determinism rules
//	windtunnel completion SHELL            print a script that completes commands and flags
//	windtunnel version
//
// docs/reference/commands.md describes the flags and the exit codes of internal/exitcode.
//
// It is three products. The names of its files, and the folders of its packages, say to which one they belong:
//
//	load tests    load_*.go, internal/load     the commands from run to compare, and target
//	              node*.go                     the nodes that run them: up, gate, manager, worker, token, ledger
//	Go tests      test*.go, internal/gotests   test, ops
//	simulation    sim*.go, internal/sim        sim, replay, doctor, scenarios, vet
//
// The other files and packages serve all of them.
//
//simvet:outside a command on a real machine
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strings"
	"unicode"

	"github.com/alecthomas/kong"

	"github.com/windtunnel/windtunnel/internal/certificates"
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/live"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/web"
	"github.com/windtunnel/windtunnel/transport"
)

// commands is the command line.
type commands struct {
	Run       runCommand       `cmd:"" help:"Run a load test and show its result."`
	Init      initCommand      `cmd:"" help:"Write a job file to start from."`
	Report    reportCommand    `cmd:"" help:"Make an HTML page of a result."`
	Follow    followCommand    `cmd:"" help:"Watch a job that a gate runs, until it has ended."`
	Status    statusCommand    `cmd:"" help:"Show the state of a job."`
	Set       setCommand       `cmd:"" help:"Change the rate of a running job, or pause it."`
	Cancel    cancelCommand    `cmd:"" help:"Cancel a job."`
	List      listCommand      `cmd:"" help:"List the jobs of a gate, the newest first."`
	Results   resultsCommand   `cmd:"" help:"List the results that a gate keeps, or fetch one."`
	Compare   compareCommand   `cmd:"" help:"Compare the results of two runs."`
	Up        upCommand        `cmd:"" help:"Run a local cluster: a gate, and two datacenters with workers."`
	Gate      gateCommand      `cmd:"" help:"Run a gate: it accepts jobs and spreads them over datacenters."`
	Manager   managerCommand   `cmd:"" help:"Run the manager of a datacenter."`
	Worker    workerCommand    `cmd:"" help:"Run a worker: it sends the load."`
	Token     tokenCommand     `cmd:"" help:"Print a token, with which a node joins a cluster with certificates."`
	Ledger    ledgerCommand    `cmd:"" help:"Inspect, verify, compact or back up what a gate has stored."`
	Target    targetCommand    `cmd:"" help:"Run a small HTTP server to test against."`
	Test      goTestCommand    `cmd:"" help:"Search ordinary Go tests for races, deadlocks and wrong results."`
	Ops       opsCommand       `cmd:"" help:"Write a test that finds the concurrency bugs of a type."`
	Sim       simCommand       `cmd:"" help:"Search the control plane for races, in simulation."`
	Replay    replayCommand    `cmd:"" help:"Replay a recorded failure."`
	Doctor    doctorCommand    `cmd:"" help:"Find out why a seed has several traces."`
	Scenarios scenariosCommand `cmd:"" help:"List what can be simulated."`
	Vet       vetCommand       `cmd:"" help:"Check packages against the determinism rules."`
	Version   versionCommand   `cmd:"" help:"Print the version."`

	Completion completionCommand `cmd:"" help:"Print a script that completes commands and flags in a shell."`

	ShowVersion versionFlag `name:"version" env:"-" help:"Print the version."`
}

// versionFlag is --version, which works like the version command.
type versionFlag bool

// kong calls BeforeReset if the flag was given.
func (versionFlag) BeforeReset(app *kong.Kong) error {
	_ = versionCommand{}.Run(&console{out: app.Stdout})
	app.Exit(exitcode.Held)
	return nil
}

// Help returns what `windtunnel --help` prints besides the commands.
func (commands) Help() string {
	return "Each flag can be set in the environment, too: --stop-within as WINDTUNNEL_STOP_WITHIN.\n\n" +
		"Exit codes:\n\n" + exitcode.Text()
}

// console is the input and output of a command.
type console struct {
	ctx       context.Context      // canceled by the first interrupt: shut down
	stopNow   context.Context      // canceled by the second one: stop at once
	interrupt func()               // has the same effect as a first interrupt
	out, err  io.Writer            // what people read
	data      io.Writer            // standard output, for a file's content
	terminal  *os.File             // where out writes to, if that may be a terminal
	screen    *live.Screen         // draws a running job there; nil: it is shown as lines
	title     string               // of the screen
	step      string               // what follows the title in a step of a search
	tls       *transport.TLS       // of connections to the gate; nil: they are plain
	member    *certificates.Member // provides tls; nil without certificates
	page      *web.Page            // shows the job in a browser; nil: nobody asked for it
	site      *web.Server          // of the page
	folds     bool                 // errors are folded to the terminal's width, like what sayf prints
	local     bool                 // the job runs on this machine, and names no datacenter

	splitValue func(argument string) string // see splitValue
}

func (c *console) printf(format string, args ...any) {
	_, _ = io.WriteString(c.out, harmless(fmt.Sprintf(format, args...))) // the reader may be gone
}

// sayf prints sentences and tables about a job, so that they fit a terminal.
func (c *console) sayf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if c.local {
		text = outcome.WithoutLocal(text)
	}
	c.printf("%s", live.Fold(text, live.Width(c.terminal)))
}

func (c *console) problem(err error) {
	text := harmless(fmt.Sprintf("windtunnel: %v\n", err))
	if c.folds && c.terminal != nil {
		text = live.Fold(text, live.Width(os.Stderr))
	}
	_, _ = io.WriteString(c.err, text)
}

// harmless replaces characters that could control a terminal: messages have names, reasons and errors of other users.
func harmless(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return '\ufffd'
		}
		return r
	}, text)
}

// exit is an error with its exit code. An exit without err was already reported.
type exit struct {
	code int
	err  error
}

func (e *exit) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.err.Error()
}

func (e *exit) Unwrap() error { return e.err }

func main() {
	first, interrupt, second := interrupts()
	c := &console{
		ctx: first, stopNow: second, interrupt: interrupt, out: os.Stdout, err: os.Stderr, data: os.Stdout,
		terminal: os.Stdout,
	}
	os.Exit(codeOf(func() int { return execute(c, os.Args[1:]) }))
}

// codeOf runs a command in its own goroutine: a node that crashes ends the goroutines that wait for it, and the
// main goroutine must not be one of them. The node's log has the reason.
func codeOf(command func() int) int {
	code := make(chan int, 1)
	go func() {
		ended := exitcode.Crashed
		defer func() { code <- ended }()
		ended = command()
	}()
	return <-code
}

// execute parses a command line, runs its command and returns the exit code.
func execute(c *console, args []string) (code int) {
	defer func() {
		if cause := recover(); cause != nil {
			fmt.Fprintf(c.err, "windtunnel: internal error: %v\n\n%s", cause, debug.Stack())
			code = exitcode.Crashed
		}
	}()
	without := len(args) == 0
	if without {
		args = []string{"--help"}
	}
	parsed, code, err := parse(c, args)
	switch {
	case without:
		return exitcode.Usage
	case err != nil:
		c.problem(err)
		return exitcode.Usage
	case parsed == nil:
		return code
	}
	return exitCode(c, parsed.Run(c))
}

// helpShown is the exit code that kong sets after it has shown help.
type helpShown int

// parse parses the command line. If it returns neither an error nor a command, help was shown and code is the exit
// code.
func parse(c *console, args []string) (parsed *kong.Context, code int, err error) {
	var cli commands
	parser, err := kong.New(&cli,
		kong.Name("windtunnel"),
		kong.Description("Distributed load tests whose counts are exact, also when machines fail."),
		kong.Writers(c.out, c.err),
		kong.Exit(func(code int) { panic(helpShown(code)) }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
		kong.DefaultEnvars("WINDTUNNEL"),
		kong.ValueFormatter(func(value *kong.Value) string { return value.Help }),
		kong.Configuration(loadConfig),
	)
	if err != nil {
		return nil, 0, err
	}
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case helpShown:
			parsed, code, err = nil, int(cause), nil
		default:
			panic(cause) // a real panic
		}
	}()
	args = curlArguments(goTestFlags(args))
	parsed, err = parser.Parse(args)
	if err != nil {
		return nil, 0, fmt.Errorf("%w; see `%s`", explainMistake(err, args), helpAfter(err))
	}
	c.splitValue = func(argument string) string { return splitValue(parsed, args, argument) }
	return parsed, 0, nil
}

func exitCode(c *console, err error) int {
	if err == nil {
		return exitcode.Held
	}
	var e *exit
	code := exitcode.NotStarted
	if errors.As(err, &e) {
		code, err = e.code, e.err
	}
	if err != nil {
		c.problem(err)
	}
	if errors.Is(err, transport.ErrTaskPanicked) {
		code = exitcode.Crashed // the node's log has the stack
	}
	return code
}
