package dockerapi

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/postgres"
)

// This file does what the entry point of the image postgres does, as its documentation describes it.

var postgresProduct = &Product{
	Name: postgres.Database.Name, Database: postgres.Database, node: "postgres", tag: regexp.MustCompile(`^(\d+)`),
	dataFolder: "/var/lib/postgresql", dataVariable: "PGDATA", logsTo: stderr, entryPoint: (*container).postgresServer,
	ready: func(_ *container, port int) string {
		return fmt.Sprintf("LOG:  listening on IPv4 address \"0.0.0.0\", port %d\n"+
			"LOG:  listening on IPv6 address \"::\", port %[1]d\n%s", port, postgresReady)
	},
	clients: clients{
		"psql": process.psql, "pg_isready": process.pgIsReady,
		"createdb": process.changeDatabase, "dropdb": process.changeDatabase,
	},
}

// login is the superuser of a new server, and its database.
type login struct{ user, password, database string }

func (c *container) postgresServer() (s Server, err error) {
	s = Server{Image: c.image, Port: control.PostgresPort}
	if s.Settings, err = c.postgresSettings(); err != nil {
		return s, err
	}
	for _, setting := range s.Settings {
		s.Args = append(s.Args, "-c", setting)
		if port, ok := strings.CutPrefix(setting, "port="); ok {
			s.Port = leadingNumber(port)
		}
	}
	if s.Locale, err = c.locale(); err != nil {
		return s, err
	}
	l, err := c.login()
	if err != nil {
		return s, err
	}
	if s.Access, err = c.access(l); err != nil {
		return s, err
	}
	s.Initialize = func(dial Dial) (string, error) { return c.initialize(l, dial) }
	s.Key = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %#v", c.config.Env, c.files)))
	return s, nil
}

// secret returns the value of the variable NAME, or the content of the file that the variable NAME_FILE names.
func (c *container) secret(name string) (string, error) {
	if c.env(name+"_FILE") == "" {
		return c.env(name), nil
	}
	content, err := c.files.read(c.env(name + "_FILE"))
	return strings.TrimRight(content, "\n"), err
}

func (c *container) login() (login, error) {
	user, userErr := c.secret("POSTGRES_USER")
	password, passwordErr := c.secret("POSTGRES_PASSWORD")
	database, databaseErr := c.secret("POSTGRES_DB")
	user = cmp.Or(user, "postgres")
	return login{user, password, cmp.Or(database, user)}, cmp.Or(userErr, passwordErr, databaseErr)
}

// usesMD5 reports whether the image's version is from before SCRAM became the default. Clients of such a version may
// not support SCRAM.
func (c *container) usesMD5() bool {
	major, err := strconv.Atoi(c.image.Version)
	return err == nil && major < 14
}

// access returns pg_hba.conf. Connections from within the container need no password.
func (c *container) access(l login) (string, error) {
	method := c.env("POSTGRES_HOST_AUTH_METHOD")
	switch {
	case l.password == "" && method != "trust":
		return "", entrypointError("Error: Database is uninitialized and superuser password is not specified. " +
			"Set POSTGRES_PASSWORD, or POSTGRES_HOST_AUTH_METHOD=trust.")
	case c.hostSettings.NetworkMode == "host":
		method = "trust"
	case method == "" && c.usesMD5():
		method = "md5"
	case method == "":
		method = "scram-sha-256"
	case !slices.Contains([]string{"trust", "password", "md5", "scram-sha-256", "reject"}, method):
		return "", refuse("POSTGRES_HOST_AUTH_METHOD=%s", method)
	}
	return "host all,replication all 127.0.0.1/32 trust\nhost all all all " + method + "\n", nil
}

// harmlessInitdbArg matches the arguments of initdb that change nothing which a client could notice here.
var harmlessInitdbArg = regexp.MustCompile(`(?i)^(-N|--no-?sync|-k|--(no-)?data-checksums|-E|--encoding|` +
	`(-E|--encoding=)?utf-?8|--auth-host=(scram-sha-256|md5)|--auth(-local)?=trust)$`)

// locale returns the locale of new databases. The C library of Alpine sorts by code points, whatever the locale's name.
func (c *container) locale() (Locale, error) {
	name := cmp.Or(c.env("LC_ALL"), c.env("LC_COLLATE"), c.env("LANG"), string(English))
	for arg := range strings.FieldsSeq(strings.NewReplacer(`"`, "", "'", "").Replace(c.env("POSTGRES_INITDB_ARGS"))) {
		switch option, value, _ := strings.Cut(arg, "="); {
		case option == "--no-locale":
			name = "C"
		case option == "--locale", option == "--lc-collate", option == "--lc-ctype":
			name = value
		case !harmlessInitdbArg.MatchString(arg):
			return "", refuse("%s in POSTGRES_INITDB_ARGS", arg)
		}
	}
	switch normal := strings.ToLower(strings.ReplaceAll(name, "-", "")); {
	case normal == "c", normal == "posix":
		return Bytes, nil
	case normal == "c.utf8", normal == "en_us.utf8" && c.image.alpine:
		return CodePoints, nil
	case normal == "en_us.utf8":
		return English, nil
	}
	return "", refuse("the locale %s", name)
}

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
func quoteText(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// statements returns the SQL that turns the fresh server, on which Server.Initialize is called, into the server that
// initdb and the entry point would have made. The SQL renames the server's existing user and database. That is much
// cheaper than creating them, which matters if a test draws new names each time.
func (l login) statements() []string {
	const bootstrapSuperuser = "10" // ALTER ROLE cannot rename the user of its own session.
	all := []string{"UPDATE pg_authid SET rolname = " + quoteText(l.user) + " WHERE oid = " + bootstrapSuperuser}
	if l.password != "" {
		all = append(all, "ALTER ROLE "+quoteName(l.user)+" PASSWORD "+quoteText(l.password))
	}
	switch l.database {
	case control.Database:
	case "postgres", "template0", "template1":
		all = append(all, "DROP DATABASE "+control.Database)
	default:
		all = append(all, "ALTER DATABASE "+control.Database+" RENAME TO "+quoteName(l.database))
	}
	return all
}

// create connects to a new server, and gives it the user, the password and the database of the login.
func (l login) create(dial Dial) error {
	conn, err := dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	session, err := postgres.Connect(conn, "postgres")
	for _, statement := range l.statements() {
		if err == nil {
			_, err = session.Query(statement)
		}
	}
	return err
}

// initialize creates the login, and runs the init scripts in the order of their names.
func (c *container) initialize(l login, dial Dial) (string, error) {
	log := &strings.Builder{}
	// The real image also logs a ready line for its temporary server. Clients count these lines.
	log.WriteString(postgresReady)
	if err := l.create(dial); err != nil {
		fmt.Fprintln(log, "ERROR: ", err)
		return log.String(), Exit(1)
	}
	p := process{
		container: c, user: "postgres", dial: dial, stdin: strings.NewReader(""), stdout: log, stderr: log,
		env: append(slices.Clone(c.config.Env), "POSTGRES_USER="+l.user, "POSTGRES_DB="+l.database),
	}
	if err := p.runInitScripts([]string{"psql", "-v", "ON_ERROR_STOP=1", "-U", l.user, "-d", l.database}); err != nil {
		return log.String(), err
	}
	log.WriteString("PostgreSQL init process complete; ready for start up.\n")
	return log.String(), nil
}
