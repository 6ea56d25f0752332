package dockerapi

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/redis"
)

// nameValkey is the product name of Valkey. This file imitates the entry point and the command-line client of the
// Docker images of Redis and Valkey.
const nameValkey = "Valkey"

func redisProduct(name string) *Product {
	const ready = "* Server initialized\n* Ready to accept connections tcp\n"
	return &Product{
		Name: name, Database: redis.Database, node: strings.ToLower(name), tag: seriesTag, dataFolder: "/data",
		logsTo: stdout, entryPoint: (*container).redisServer, ready: func(*container, int) string { return ready },
		clients: clients{"redis-cli": process.redisCLI, strings.ToLower(name) + "-cli": process.redisCLI},
	}
}

// directive is a line of redis.conf, or an option of the server with its values.
type directive struct {
	name   string
	values []string
}

// defaultSavePoints make the server write its data when it is stopped, so that it has them after a restart.
var defaultSavePoints = directive{"save", strings.Fields("3600 1 300 100 60 10000")}

// redisServer imitates the image's entry point: it returns the server to start, with the directives as arguments.
func (c *container) redisServer() (s Server, err error) {
	s = Server{Image: c.image, Port: control.RedisPort}
	directives, err := c.redisDirectives()
	if err != nil {
		return s, err
	}
	if !slices.ContainsFunc(directives, func(d directive) bool { return d.name == "save" }) {
		directives = append(directives, defaultSavePoints)
	}
	for _, d := range directives {
		if ignoredDirective.MatchString(d.name) {
			continue
		}
		if err := d.check(); err != nil {
			return s, err
		}
		if d.name == "port" {
			s.Port = leadingNumber(strings.Join(d.values, ""))
		}
		s.Args = append(append(s.Args, "--"+d.name), d.values...)
	}
	return s, nil
}

// redisDirectives returns the directives from the configuration file, then from the command.
func (c *container) redisDirectives() (all []directive, err error) {
	args, err := c.serverArgs("redis-server", "valkey-server")
	if err != nil {
		return nil, err
	}
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") {
		content, err := c.files.read(args[0])
		if err != nil {
			return nil, err
		}
		all, args = parseRedisConf(content), args[1:]
	}
	if c.image.Product.Name == nameValkey {
		args = slices.Concat(args, strings.Fields(c.env("VALKEY_EXTRA_FLAGS")))
	}
	for _, arg := range args {
		switch option, isOption := strings.CutPrefix(arg, "--"); {
		case isOption:
			all = append(all, parseRedisConf(option)...)
		case len(all) == 0:
			return nil, refuse("the argument %q of %s", arg, c.image.Product)
		default:
			all[len(all)-1].values = append(all[len(all)-1].values, arg)
		}
	}
	return all, nil
}

var redisWord = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|'[^']*'|\S+`)

func parseRedisConf(content string) (all []directive) {
	for line := range strings.Lines(content) {
		words := redisWord.FindAllString(line, -1)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		for i, word := range words {
			if unquoted, err := strconv.Unquote(word); err == nil && word[0] == '"' {
				words[i] = unquoted
			} else if len(word) > 1 && word[0] == '\'' {
				words[i] = strings.Trim(word, "'")
			}
		}
		all = append(all, directive{strings.ToLower(words[0]), words[1:]})
	}
	return all
}

var (
	// ignoredDirective matches directives about addresses, paths, threads and the like, which the simulation decides,
	// and about the log file.
	ignoredDirective = regexp.MustCompile(`^(bind|dir|pidfile|logfile|syslog-.*|daemonize|supervised|unixsocket.*|` +
		`jemalloc-bg-thread|io-threads.*|oom-score-adj.*|disable-thp)$`)
	// outsideDirective matches directives that would make the server read a file or connect to another server.
	outsideDirective = regexp.MustCompile(`^(include|loadmodule|aclfile|replicaof|slaveof|sentinel)$`)
	// textDirective matches directives whose values are not paths, although they may have a slash.
	textDirective = regexp.MustCompile(`^(requirepass|masterauth|primaryauth|user|proc-title-template)$`)
)

// check refuses a directive that could touch the real machine, or that needs what is not simulated.
func (d directive) check() error {
	switch value := strings.Join(d.values, " "); {
	case strings.HasPrefix(d.name, "tls-"):
		return refuse("TLS for Redis and Valkey")
	case d.name == "cluster-enabled" && strings.EqualFold(value, "yes"):
		return refuse("the cluster mode of Redis and Valkey")
	case outsideDirective.MatchString(d.name),
		!textDirective.MatchString(d.name) && (strings.Contains(value, "/") || strings.Contains(value, "..")):
		return refuse("the directive %s of Redis or Valkey, which names a file or a server", d.name)
	}
	return nil
}

var redisCLIOptions = options{
	values: "-h -p -n -a|--pass --user", switches: "--raw --no-auth-warning -e -c", stopsAtOperand: true,
}

// redisCLI sends one command, and prints its reply as redis-cli does into a pipe.
func (p process) redisCLI(args []string) (code int, err error) {
	o, command, err := redisCLIOptions.parse(args)
	if err != nil {
		return 0, err
	}
	if len(command) == 0 {
		return 0, refuse("%s without a command", args[0])
	}
	conn, err := p.connect(o.last("-h"), cmp.Or(o.last("-p"), strconv.Itoa(control.RedisPort)))
	if err != nil {
		return p.failOrRefuse(1, "Could not connect", err)
	}
	defer conn.Close()
	var before [][]string
	if password := cmp.Or(o.last("-a"), p.env.get("REDISCLI_AUTH")); password != "" {
		before = append(before, []string{"AUTH", cmp.Or(o.last("--user"), "default"), password})
	}
	if o.has("-n") {
		before = append(before, []string{"SELECT", o.last("-n")})
	}
	for _, command := range before {
		if _, err := redis.Command(conn, command...); err != nil {
			fmt.Fprintf(p.stderr, "%s failed: %v\n", command[0], err)
		}
	}
	reply, err := redis.Command(conn, command...)
	switch {
	case errors.Is(err, io.EOF) && strings.EqualFold(command[0], "shutdown"):
		return 0, nil
	case isConnectionError(err), err != nil && o.has("-e"):
		return p.fail(1, "%v", err)
	case err != nil:
		reply = []string{err.Error()}
	}
	fmt.Fprintln(p.stdout, strings.Join(reply, "\n"))
	return 0, nil
}

// isConnectionError reports whether an error is not the reply of a server.
func isConnectionError(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) || errors.Is(err, os.ErrDeadlineExceeded)
}
