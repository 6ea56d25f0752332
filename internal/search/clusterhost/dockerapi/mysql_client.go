package dockerapi

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/mysql"
)

// This file simulates the client programs that tests run in containers of the images mysql and mariadb. refuse returns
// the error for something that is not simulated. failOrRefuse passes such an error on, and prints any other error as
// the real program would.

const mysqlLoginOptions = "-h|--host -P|--port -u|--user -p|--password -S|--socket --protocol "

var (
	mysqlOptions = options{
		values:   mysqlLoginOptions + "-D|--database -e|--execute --default-character-set",
		switches: "-N|--skip-column-names -s|--silent -B|--batch -r|--raw --no-defaults",
	}
	mysqlAdminOptions  = options{values: mysqlLoginOptions + "--connect-timeout", switches: "-s|--silent --no-defaults"}
	healthcheckOptions = options{switches: "--connect --innodb_initialized --su-mysql --no-defaults"}
)

// parseMySQL is options.parse for a MySQL client, which takes a password only in the same word, as in -pSECRET.
func parseMySQL(known options, args []string) (givenOptions, []string, error) {
	if slices.Contains(args, "-p") || slices.Contains(args, "--password") { // as from -p$PASSWORD with an empty value
		return nil, nil, refuse("a prompt of %s for a password", args[0])
	}
	return known.parse(args)
}

// connectMySQL logs in as the command-line options and the environment variables say.
func (p process) connectMySQL(o givenOptions, database string) (*mysql.Session, error) {
	conn, err := p.connect(o.last("-h"), cmp.Or(o.last("-P"), strconv.Itoa(p.container.server.Port)))
	if err != nil {
		return nil, err
	}
	session, err := mysql.Login{
		User: cmp.Or(o.last("-u"), p.user), Password: cmp.Or(o.last("-p"), p.env.get("MYSQL_PWD")), Database: database,
	}.Connect(conn)
	if err != nil {
		conn.Close()
	}
	return session, err
}

var (
	// outsideStatement matches statements that would use a file, and the client's own commands.
	outsideStatement = regexp.MustCompile(`(?is)^(load\s+(data|xml)|install|source|system)\s|^\\|` +
		`^select\s.*\sinto\s+(out|dump)file\s`)
	batchEscapes = strings.NewReplacer(`\`, `\\`, "\t", `\t`, "\n", `\n`, "\x00", `\0`)
)

// mysql runs statements until the first error, and prints their rows in batch format, as the real client does when its
// output is a pipe.
func (p process) mysql(args []string) (code int, err error) {
	o, operands, err := parseMySQL(mysqlOptions, args)
	if err != nil {
		return 0, err
	}
	script := o.last("-e")
	if !o.has("-e") {
		if script, err = p.readInput(); err != nil {
			return p.failOrRefuse(1, args[0], err)
		}
	}
	session, err := p.connectMySQL(o, cmp.Or(append(operands, o.last("-D"))...))
	if err != nil {
		return p.failOrRefuse(1, args[0], err)
	}
	defer session.Close()
	for _, q := range mysql.SplitScript(script, 1) {
		if outsideStatement.MatchString(q.SQL) {
			return 0, refuse("the statement %.30q in line %d of a script, which uses a file", q.SQL, q.Line)
		}
		results, err := session.Run(q)
		for _, rows := range results {
			p.printBatch(o, rows)
		}
		if err != nil {
			return p.fail(1, "%v", err)
		}
	}
	return 0, nil
}

func (p process) printBatch(o givenOptions, rows dbwire.Rows) {
	if len(rows.Values) > 0 && !o.has("-N") {
		fmt.Fprintln(p.stdout, strings.Join(rows.Columns, "\t"))
	}
	for _, row := range rows.Values {
		for i := range row {
			if !o.has("-r") {
				row[i] = batchEscapes.Replace(row[i])
			}
		}
		fmt.Fprintln(p.stdout, strings.Join(row, "\t"))
	}
}

// mysqlAdmin implements mysqladmin ping. As with the real program, a server that rejects the login counts as alive.
func (p process) mysqlAdmin(args []string) (code int, err error) {
	o, operands, err := parseMySQL(mysqlAdminOptions, args)
	if err != nil {
		return 0, err
	}
	if !slices.Equal(operands, []string{"ping"}) {
		return 0, refuse("%s with another command than ping", args[0])
	}
	session, err := p.connectMySQL(o, "")
	switch {
	case errors.As(err, new(dbwire.ServerError)):
		return p.fail(0, "%s: %v", args[0], err)
	case err != nil:
		return p.failOrRefuse(1, args[0], err)
	}
	defer session.Close()
	fmt.Fprintln(p.stdout, "mysqld is alive")
	return 0, nil
}

// mariaDBHealthcheck implements the health check script of the image mariadb. A server responds only when InnoDB is
// initialized.
func (p process) mariaDBHealthcheck(args []string) (code int, err error) {
	if _, _, err := healthcheckOptions.parse(args); err != nil {
		return 0, err
	}
	quiet := &strings.Builder{}
	p.stdout, p.stderr = quiet, quiet
	return p.mysqlAdmin([]string{args[0], "ping"})
}
