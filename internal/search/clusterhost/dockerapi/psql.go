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

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/postgres"
)

// This file simulates the client programs of the Docker image postgres: psql, pg_isready, createdb and dropdb.
//
// refuse returns a Refusal, the error for something that is not simulated. failOrRefuse passes a Refusal on; it prints
// any other error, and returns the given exit code.

const connectionOptions = "-h|--host -p|--port -U|--username "

var (
	psqlOptions = options{
		values: connectionOptions + "-d|--dbname -c|--command -f|--file -v|--set|--variable",
		switches: "-q|--quiet -t|--tuples-only -A|--no-align -X|--no-psqlrc -w|--no-password " +
			"-1|--single-transaction -a|--echo-all -e|--echo-queries",
	}
	isReadyOptions  = options{values: connectionOptions + "-d|--dbname -t|--timeout", switches: "-q|--quiet"}
	databaseOptions = options{
		values: connectionOptions + "-T|--template -O|--owner", switches: "-w|--no-password -f|--force --if-exists",
	}
)

// psqlClient is a client of PostgreSQL with at most one session.
type psqlClient struct {
	process
	options     givenOptions
	role        string
	conn        io.Closer
	session     *postgres.Session
	stopOnError bool
}

func (p process) newClient(o givenOptions) *psqlClient {
	return &psqlClient{process: p, options: o, role: cmp.Or(o.last("-U"), p.env.get("PGUSER"), p.user)}
}

// open connects to a database, or to the default database if the name is empty.
func (c *psqlClient) open(database string) error {
	if strings.Contains(database, "=") || strings.Contains(database, "://") {
		return refuse("a connection string for a program in a container (use -U and -d)")
	}
	c.close()
	conn, err := c.connect(cmp.Or(c.options.last("-h"), c.env.get("PGHOST")),
		cmp.Or(c.options.last("-p"), c.env.get("PGPORT"), strconv.Itoa(control.PostgresPort)))
	if err != nil {
		return err
	}
	c.conn = conn
	c.session, err = postgres.ConnectAs(conn, c.role, cmp.Or(database, c.env.get("PGDATABASE"), c.role))
	return err
}

func (c *psqlClient) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// pgIsReady implements pg_isready. As with the real program, a server that rejects the login counts as ready.
func (p process) pgIsReady(args []string) (code int, err error) {
	const cannotConnectNow = "57P03"
	o, _, err := isReadyOptions.parse(args)
	if err != nil {
		return 0, err
	}
	c := p.newClient(o)
	defer c.close()
	err = c.open(o.last("-d"))
	switch rejection, rejects := errors.AsType[dbwire.ServerError](err); {
	case rejects && rejection.Code == cannotConnectNow:
		code = 1
	case errors.As(err, new(Refusal)):
		return 0, err
	case err != nil && !rejects:
		code = 2
	}
	if !o.has("-q") {
		status := []string{"accepting connections", "rejecting connections", "no response"}[code]
		host := cmp.Or(o.last("-h"), "/var/run/postgresql")
		fmt.Fprintf(p.stdout, "%s:%d - %s\n", host, p.container.server.Port, status)
	}
	return code, nil
}

// changeDatabase implements createdb and dropdb.
func (p process) changeDatabase(args []string) (code int, err error) {
	program := path.Base(args[0])
	o, operands, err := databaseOptions.parse(args)
	if err != nil {
		return 0, err
	}
	if len(operands) != 1 {
		return 0, refuse("%s without exactly one name", program)
	}
	statement := map[string]string{"createdb": "CREATE DATABASE ", "dropdb": "DROP DATABASE "}[program]
	if o.has("--if-exists") {
		statement += "IF EXISTS "
	}
	statement += quoteName(operands[0])
	for _, given := range o {
		statement += map[string]string{
			"-T": " TEMPLATE " + quoteName(given.value), "-O": " OWNER " + quoteName(given.value), "-f": " (FORCE)",
		}[given.name]
	}
	c := p.newClient(o)
	defer c.close()
	maintenance := "postgres"
	if operands[0] == maintenance {
		maintenance = "template1"
	}
	if err = c.open(maintenance); err == nil {
		_, err = c.session.Query(statement)
	}
	if err != nil {
		return p.failOrRefuse(1, program+": error", err)
	}
	return 0, nil
}

// The exit codes of psql.
const (
	commandFailed    = 1
	connectionFailed = 2
	scriptFailed     = 3
)

func (p process) psql(args []string) (code int, err error) {
	o, operands, err := psqlOptions.parse(args)
	if err != nil {
		return 0, err
	}
	c := p.newClient(o)
	defer c.close()
	if len(operands) > 1 {
		c.role = operands[1]
	}
	var actions givenOptions
	for _, given := range o {
		switch given.name {
		case "-c", "-f":
			actions = append(actions, given)
		case "-v":
			name, value, _ := strings.Cut(given.value, "=")
			if err := c.setVariable(name, value); err != nil {
				return 0, err
			}
		}
	}
	if len(actions) == 0 {
		actions = givenOptions{{"-f", "-"}}
	}
	if o.has("-1") {
		actions = slices.Concat(givenOptions{{"-c", "BEGIN"}}, actions, givenOptions{{"-c", "COMMIT"}})
	}
	if err := c.open(cmp.Or(o.last("-d"), append(operands, "")[0])); err != nil {
		return p.failOrRefuse(connectionFailed, "psql: error", err)
	}
	for _, action := range actions {
		if code, err = c.perform(action); err != nil || code == connectionFailed || code != 0 && c.stopOnError {
			break
		}
	}
	return code, err
}

func (c *psqlClient) setVariable(name, value string) error {
	switch name {
	case "ON_ERROR_STOP":
		c.stopOnError = !slices.Contains([]string{"0", "off", "false", "no"}, strings.ToLower(value))
	case "ECHO", "QUIET", "VERBOSITY":
	default:
		return refuse("the variable %s of psql", name)
	}
	return nil
}

// perform runs the command of -c, or the file of -f.
func (c *psqlClient) perform(action option) (code int, err error) {
	switch {
	case action.name == "-c" && strings.HasPrefix(action.value, `\`):
		return c.runCommand("", action.value)
	case action.name == "-c":
		return c.send("", dbwire.Query{SQL: action.value})
	case action.value != "-":
		return c.runFile(action.value)
	}
	script, err := c.readInput()
	if err != nil {
		return c.failOrRefuse(commandFailed, "psql: error", err)
	}
	return c.runStatements("<stdin>", script)
}

func (c *psqlClient) runFile(name string) (code int, err error) {
	script, err := c.container.files.read(name)
	if err != nil {
		return 0, err
	}
	if c.depth == maxDepth {
		return 0, errTooDeep
	}
	c.depth++
	defer func() { c.depth-- }()
	return c.runStatements(name, strings.TrimPrefix(script, "\uFEFF"))
}

// runStatements sends the statements of a script one by one.
func (c *psqlClient) runStatements(file, script string) (code int, err error) {
	for all := postgres.SplitScript(script, 1); len(all) > 0; all = all[1:] {
		switch q := all[0]; {
		case strings.HasPrefix(q.SQL, `\`):
			code, err = c.runCommand(file, q.SQL)
		case len(all) > 1 && all[1].SQL == `\gexec`:
			code, err = c.sendResults(file, q)
			all = all[1:]
		default:
			code, err = c.send(file, q)
		}
		switch {
		case err != nil, code == connectionFailed:
			return code, err
		case code != 0 && c.stopOnError:
			return scriptFailed, nil
		}
	}
	return 0, nil
}

// runCommand runs a meta-command of psql, which begins with a backslash.
func (c *psqlClient) runCommand(file, line string) (code int, err error) {
	words := strings.Fields(strings.TrimRight(line, "; \t\r"))
	args := make([]string, max(len(words)-1, 2))
	for i, word := range words[1:] {
		args[i] = strings.Trim(word, `"'`)
	}
	switch words[0] {
	case `\restrict`, `\unrestrict`, `\timing`:
	case `\echo`:
		fmt.Fprintln(c.stdout, strings.TrimSpace(strings.Join(args, " ")))
	case `\set`:
		err = c.setVariable(args[0], args[1])
	case `\i`, `\include`:
		return c.runFile(args[0])
	case `\ir`, `\include_relative`:
		return c.runFile(path.Join(path.Dir(file), args[0]))
	case `\c`, `\connect`:
		if args[0] == "" || strings.HasPrefix(args[0], "-") || len(args) > 2 {
			return 0, refuse(`\connect of psql with more or less than a database and a user`)
		}
		c.role = cmp.Or(args[1], c.role)
		if err := c.open(args[0]); err != nil {
			return c.failOrRefuse(connectionFailed, `psql: error: \connect`, err)
		}
	default:
		err = refuse("the command %s of psql", words[0])
	}
	return 0, err
}

// serverFile matches a statement for which the server would use a file or a program of the real machine.
var serverFile = regexp.MustCompile(`(?is)^copy\s[^']*\s(from|to)\s+('|program\s)|^create\s+tablespace\s`)

// query runs SQL, and prints its error.
func (c *psqlClient) query(file string, q dbwire.Query) (results []dbwire.Rows, code int, err error) {
	if serverFile.MatchString(q.SQL) {
		return nil, 0, refuse("a statement for which PostgreSQL needs a file of its container (use COPY FROM stdin)")
	}
	results, failure := c.session.Run(q)
	if failure == nil {
		return results, 0, nil
	}
	if file != "" {
		fmt.Fprintf(c.stderr, "psql:%s: ", file)
	}
	fmt.Fprintln(c.stderr, "ERROR: ", failure)
	if isConnectionError(failure) {
		return nil, connectionFailed, nil
	}
	return nil, commandFailed, nil
}

// send runs SQL, and prints its result.
func (c *psqlClient) send(file string, q dbwire.Query) (code int, err error) {
	results, code, err := c.query(file, q)
	for _, rows := range results {
		fmt.Fprint(c.stdout, formatRows(rows, !c.options.has("-A"), c.options.has("-t")))
	}
	if code == 0 && err == nil && len(results) == 0 && c.session.Tag() != "" && !c.options.has("-q") {
		fmt.Fprintln(c.stdout, c.session.Tag())
	}
	return code, err
}

// sendResults is \gexec: it runs each value that a query returns.
func (c *psqlClient) sendResults(file string, q dbwire.Query) (code int, err error) {
	results, code, err := c.query(file, q)
	for _, rows := range results {
		for _, sql := range slices.Concat(rows.Values...) {
			if code == 0 && err == nil && sql != null {
				code, err = c.send(file, dbwire.Query{SQL: sql})
			}
		}
	}
	return code, err
}
