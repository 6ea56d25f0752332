package dockerapi

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/mysql"
)

// This file does what the entry points of the images mysql and mariadb do, as their documentation describes it.

const nameMariaDB = "MariaDB"

// mariaDBClients has the simulated programs that only a container of the image mariadb can run.
var mariaDBClients = clients{
	"mariadb": process.mysql, "mariadb-admin": process.mysqlAdmin, "healthcheck.sh": process.mariaDBHealthcheck,
}

// mysqlProduct describes the image mysql or mariadb. own has the image's programs besides mysql and mysqladmin.
func mysqlProduct(name string, own clients) *Product {
	own["mysql"], own["mysqladmin"] = process.mysql, process.mysqlAdmin
	return &Product{
		Name: name, Database: mysql.Database, node: strings.ToLower(name), tag: seriesTag, dataFolder: "/var/lib/mysql",
		logsTo: stderr, entryPoint: (*container).mysqlServer, ready: (*container).mysqlReady, clients: own,
	}
}

// mysqlAccounts is what the environment variables of a container ask for. Without a user, there is only root.
type mysqlAccounts struct {
	rootPassword             string
	hasRandomRoot            bool
	user, password, database string
}

func (c *container) mysqlServer() (s Server, err error) {
	s = Server{Image: c.image, Port: control.MySQLPort}
	if s.Settings, err = c.mysqlSettings(); err != nil {
		return s, err
	}
	for _, setting := range s.Settings {
		s.Args = append(s.Args, "--"+setting)
		if port, ok := strings.CutPrefix(setting, "port="); ok {
			s.Port = leadingNumber(port)
		}
	}
	accounts, err := c.mysqlAccounts()
	if err != nil {
		return s, err
	}
	s.Initialize = func(dial Dial) (string, error) { return c.initializeMySQL(accounts, dial) }
	s.Key = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %#v", c.image.Product, c.config.Env, c.files)))
	return s, nil
}

// mysqlVariable returns the environment variable with the prefix MYSQL_ and the given name. The image mariadb prefers
// the prefix MARIADB_.
func (c *container) mysqlVariable(name string) (string, error) {
	if c.image.Product.Name == nameMariaDB {
		if value, err := c.secret("MARIADB_" + name); value != "" || err != nil {
			return value, err
		}
	}
	return c.secret("MYSQL_" + name)
}

func (c *container) mysqlAccounts() (a mysqlAccounts, err error) {
	variable := func(name string) string {
		value, failure := c.mysqlVariable(name)
		err = cmp.Or(err, failure)
		return value
	}
	a = mysqlAccounts{
		variable("ROOT_PASSWORD"), variable("RANDOM_ROOT_PASSWORD") != "",
		variable("USER"), variable("PASSWORD"), variable("DATABASE"),
	}
	mayBeEmpty := variable("ALLOW_EMPTY_PASSWORD") != ""
	if c.image.Product.Name == nameMariaDB {
		mayBeEmpty = mayBeEmpty || c.env("MARIADB_ALLOW_EMPTY_ROOT_PASSWORD") != ""
	}
	for name := range strings.FieldsSeq("ROOT_PASSWORD_HASH PASSWORD_HASH ONETIME_PASSWORD MASTER_HOST") {
		if variable(name) != "" {
			return a, refuse("the variable for %s of the image %s", name, c.image.Name)
		}
	}
	switch host := variable("ROOT_HOST"); {
	case err != nil:
		return a, err
	case host != "" && host != "%":
		return a, refuse("the host %s for root (use %%)", host)
	case a.rootPassword == "" && !a.hasRandomRoot && !mayBeEmpty:
		return a, entrypointError("[ERROR] [Entrypoint]: Database is uninitialized and password option is not " +
			"specified. Set MYSQL_ROOT_PASSWORD, MYSQL_ALLOW_EMPTY_PASSWORD or MYSQL_RANDOM_ROOT_PASSWORD.")
	case a.user == "root" && c.image.Product.Name != nameMariaDB:
		return a, entrypointError(`[ERROR] [Entrypoint]: MYSQL_USER="root": it is for a regular user. ` +
			"Remove it, and set MYSQL_ROOT_PASSWORD.")
	case a.hasRandomRoot: // The password is the same in each run, but no test knows it.
		a.rootPassword = fmt.Sprintf("%.12x", sha256.Sum256(fmt.Append(nil, c.config.Env)))
	}
	return a, nil
}

func backquote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// statements returns the SQL that turns the new server of Server.Initialize into the server that the image's entry
// point would have made.
func (a mysqlAccounts) statements() []string {
	password := mysql.Quote(a.rootPassword)
	all := []string{"ALTER USER root@localhost IDENTIFIED BY " + password + ", root@'%' IDENTIFIED BY " + password}
	if a.database != "" {
		all = append(all, "CREATE DATABASE IF NOT EXISTS "+backquote(a.database))
	}
	if account := mysql.Quote(a.user) + "@'%'"; a.user != "" && a.password != "" {
		all = append(all, "CREATE USER "+account+" IDENTIFIED BY "+mysql.Quote(a.password))
		if a.database != "" { // In a grant, an underscore would match any character.
			all = append(all, "GRANT ALL ON "+backquote(strings.ReplaceAll(a.database, "_", `\_`))+".* TO "+account)
		}
	}
	return append(all, "DROP USER "+mysql.User+"@'%'")
}

func (a mysqlAccounts) create(dial Dial) error {
	conn, err := dial()
	if err != nil {
		return err
	}
	session, err := mysql.Connect(conn, "")
	if err != nil {
		conn.Close()
		return err
	}
	defer session.Close()
	_, err = session.Query(strings.Join(a.statements(), ";"))
	return err
}

// initializeMySQL creates the accounts, and runs the init scripts.
func (c *container) initializeMySQL(a mysqlAccounts, dial Dial) (string, error) {
	log := &strings.Builder{}
	// The real image also logs a ready line for its temporary server on port 0. Clients count these lines.
	log.WriteString(c.mysqlReady(0))
	if err := a.create(dial); err != nil {
		fmt.Fprintln(log, err)
		return log.String(), Exit(1)
	}
	if a.hasRandomRoot {
		fmt.Fprintln(log, "[Note] [Entrypoint]: GENERATED ROOT PASSWORD:", a.rootPassword)
	}
	p := process{
		container: c, user: "mysql", dial: dial, stdin: strings.NewReader(""), stdout: log, stderr: log,
		env: slices.Clone(c.config.Env),
	}
	for _, prefix := range []string{"MYSQL_", "MARIADB_"} {
		p.env = append(p.env, prefix+"ROOT_PASSWORD="+a.rootPassword, prefix+"USER="+a.user,
			prefix+"PASSWORD="+a.password, prefix+"DATABASE="+a.database)
	}
	err := p.runInitScripts([]string{"mysql", "-uroot", "--password=" + a.rootPassword, "--database=" + a.database})
	if err == nil {
		fmt.Fprintf(log, "[Note] [Entrypoint]: %s init process done. Ready for start up.\n", c.image.Product)
	}
	return log.String(), err
}

// mysqlReady returns the lines that the server of the image prints when it listens on a port.
func (c *container) mysqlReady(port int) string {
	if c.image.Product.Name == nameMariaDB {
		return fmt.Sprintf("[Note] mariadbd: ready for connections.\nVersion: '%s-MariaDB'  "+
			"socket: '/run/mysqld/mysqld.sock'  port: %d  mariadb.org binary distribution\n", c.image.Version, port)
	}
	plugin := "Socket"
	if port != 0 {
		plugin = "Bind-address: '::' port: 33060, socket"
	}
	return fmt.Sprintf("[System] [Server] X Plugin ready for connections. %s: /var/run/mysqld/mysqlx.sock\n"+
		"[System] [Server] /usr/sbin/mysqld: ready for connections. Version: '%s'  "+
		"socket: '/var/run/mysqld/mysqld.sock'  port: %d  MySQL Community Server - GPL.\n",
		plugin, c.image.Version, port)
}
