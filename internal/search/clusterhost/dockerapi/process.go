package dockerapi

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// process is a command in a container. No real program runs: this package simulates the few programs that tests use.
type process struct {
	container      *container
	user           string // user is the operating system user.
	env            environment
	stdin          io.Reader
	stdout, stderr io.Writer
	dial           Dial
	depth          int // depth counts the nested scripts that have led to this process.
}

// maxDepth ends scripts that call themselves.
const maxDepth = 16

var errTooDeep = refuse("scripts that are nested more than %d deep", maxDepth)

// run runs a command, and returns its exit code. The error is a Refusal, which names something that is not simulated.
func (p process) run(args []string) (code int, err error) {
	switch product, name := p.container.image.Product, path.Base(args[0]); {
	case name == "sh", name == "bash":
		return p.shell(args)
	case name == "true":
		return 0, nil
	case name == "false":
		return 1, nil
	case name == "echo":
		fmt.Fprintln(p.stdout, strings.Join(args[1:], " "))
		return 0, nil
	case name == "grep":
		return p.grep(args)
	case product.clients[name] != nil:
		return product.clients[name](p, args)
	}
	return 0, refuse("the program %s in a container", args[0])
}

func (p process) fail(code int, format string, args ...any) (int, error) {
	fmt.Fprintf(p.stderr, format+"\n", args...)
	return code, nil
}

// failOrRefuse passes a Refusal on, and prints any other error.
func (p process) failOrRefuse(code int, prefix string, err error) (int, error) {
	if _, refused := errors.AsType[Refusal](err); refused {
		return 0, err
	}
	return p.fail(code, "%s: %v", prefix, err)
}

// connect dials the container's own server. As in psql, host may also be the folder of a Unix socket.
func (p process) connect(host, port string) (io.ReadWriteCloser, error) {
	c := p.container
	own := []string{"", "localhost", "127.0.0.1", "::1", "0.0.0.0", c.config.Hostname}
	switch {
	case !slices.Contains(own, host) && !path.IsAbs(host):
		return nil, refuse("a connection from a container to %s", host)
	case port != strconv.Itoa(c.server.Port):
		return nil, fmt.Errorf("%s:%s: connection refused", cmp.Or(host, "localhost"), port)
	}
	return p.dial()
}

func (p process) readInput() (string, error) {
	input, err := io.ReadAll(io.LimitReader(p.stdin, maxBytes+1))
	if len(input) > maxBytes {
		return "", refuse("an input of more than %d MiB", maxBytes>>20)
	}
	return string(input), err
}

var (
	grepOptions = options{switches: "-q -i -F"}
	// plainPattern matches patterns that mean the same to grep and to package regexp.
	plainPattern = regexp.MustCompile(`^\^?[\w :=-]*\$?$`)
)

// grep implements enough of grep for health checks such as redis-cli ping | grep PONG.
func (p process) grep(args []string) (code int, err error) {
	o, operands, err := grepOptions.parse(args)
	if err != nil {
		return 0, err
	}
	if len(operands) != 1 || !o.has("-F") && !plainPattern.MatchString(operands[0]) {
		return 0, refuse("grep with files or a regular expression")
	}
	pattern := operands[0]
	if o.has("-F") {
		pattern = regexp.QuoteMeta(pattern)
	}
	if o.has("-i") {
		pattern = "(?i)" + pattern
	}
	wanted, err := regexp.Compile(pattern)
	input, inputErr := p.readInput()
	if err := cmp.Or(err, inputErr); err != nil {
		return p.failOrRefuse(2, "grep", err)
	}
	code = 1
	for line := range strings.Lines(input) {
		if !wanted.MatchString(strings.TrimSuffix(line, "\n")) {
			continue
		}
		code = 0
		if !o.has("-q") {
			fmt.Fprint(p.stdout, line)
		}
	}
	return code, nil
}
