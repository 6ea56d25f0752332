package cluster

import (
	"cmp"
	"fmt"
	"net"
	"strconv"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbstate"
	"github.com/windtunnel/windtunnel/internal/simlib/db/mysql"
)

// MySQL is a node that runs the installed MySQL or MariaDB.
type MySQL struct {
	*Node
	database string
}

// DatabaseOption is an alias of PostgresOption, whose options also apply to MySQL.
type DatabaseOption = PostgresOption

// MySQL adds a machine and starts the installed MySQL or MariaDB on it, as StartServer does. It accepts connections on
// port 3306 when this returns, and has a database named app. The user root needs no password; other users need theirs.
//
// The options are Setting, Migrations, SQL and MigrateFunc, whose function gets the DSN with multiStatements and
// parseTime turned on. Migrations run in app, in the order of the options, and only once: each run starts from a
// snapshot, which is cached until they change. An error in them or in a setting stops the search of the test.
func (c *Cluster) MySQL(name string, options ...DatabaseOption) *MySQL {
	c.t.Helper()
	guest, functions, primaries := c.applyOptions(control.MySQL, name, options)
	if len(primaries) > 0 {
		c.t.Fatalf("cluster: start %s: StandbyOf is an option of PostgreSQL only", name)
	}
	m := &MySQL{Node: c.Add(name)}
	reply := m.askHost(control.Request{Action: control.Start, Guest: guest})
	m.database = cmp.Or(reply.Database, control.Database)
	session, _ := m.connect()
	session.Close()
	if reply.Absent { // There is no snapshot of the migrated database yet.
		for _, migrate := range functions {
			if err := migrate(m.DSN() + "?multiStatements=true&parseTime=true"); err != nil {
				c.t.Fatalf("cluster: migrate %s: %v", name, err)
			}
		}
		m.askHost(control.Request{Action: control.Snapshot, Guest: guest})
	}
	return m
}

// Address returns "NAME:3306".
func (m *MySQL) Address() string { return net.JoinHostPort(m.name, strconv.Itoa(control.MySQLPort)) }

// DSN returns "root@tcp(NAME:3306)/app", for github.com/go-sql-driver/mysql. Append parameters such as
// "?parseTime=true".
func (m *MySQL) DSN() string { return fmt.Sprintf("root@tcp(%s)/%s", m.Address(), m.database) }

// URL returns "mysql://root@NAME:3306/app".
func (m *MySQL) URL() string { return fmt.Sprintf("mysql://root@%s/%s", m.Address(), m.database) }

// Query runs statements in the database app, on a new connection. It returns the rows of the last statement that has a
// result, as the server formats their values; NULL is "NULL". An error ends the test, so first end the faults with
// Cluster.Calm.
func (m *MySQL) Query(sql string) [][]string {
	m.c.t.Helper()
	session, _ := m.connect()
	defer session.Close()
	return lastRows(m.query(session, sql))
}

func (m *MySQL) connect() (*mysql.Session, net.Conn) {
	m.c.t.Helper()
	session, conn, err := dbstate.Connect(m.name, m.Address(), m.database, mysql.Connect)
	if err != nil {
		m.c.t.Fatalf("cluster: %v", err)
	}
	return session, conn
}
