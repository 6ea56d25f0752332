package guest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
)

// mysqlAccounts creates the accounts that need no password. A dump often names root@localhost as a definer.
const mysqlAccounts = `CREATE USER IF NOT EXISTS root@localhost, root@'%', ` + dbwire.MySQLUser + `@'%';
GRANT ALL ON *.* TO root@localhost, root@'%', ` + dbwire.MySQLUser + `@'%' WITH GRANT OPTION;
`

// formatSettings decide the format of the files, so a server must have them from its initialization on.
var formatSettings = []string{"innodb_page_size", "lower_case_table_names", "innodb_data_file_path"}

// MigratedMySQL returns the files of MySQL after the migrations have run in the database app. They are kept in the
// user's cache, and are the same wherever they are made: the server has a fixed seed and virtual time.
func (p *Program) MigratedMySQL(ctx context.Context, args []string, migrations []Migration) (*Snapshot, error) {
	empty, key, err := p.emptyMySQL(ctx, args)
	if err != nil {
		return nil, err
	}
	key = append(key, fmt.Sprintf("%q", args))
	for _, m := range migrations {
		key = append(key, fmt.Sprint(len(m.Queries)))
		for _, q := range m.Queries {
			key = append(key, q.SQL)
		}
	}
	return cachedSnapshot(key, func(path string) error {
		return deriveFiles(empty, path, func(folder *Folder) error {
			return p.runAlone(ctx, folder, args, 1, func(server *alone) error {
				return server.useMySQL(func(s *dbwire.MySQLSession) error { return migrateMySQL(s, migrations) })
			})
		})
	})
}

// deriveFiles lets a function change a copy of a snapshot, which may be nil, and writes the result to a new folder.
func deriveFiles(from *Snapshot, path string, change func(*Folder) error) error {
	folder, err := NewFolder(from)
	if err != nil {
		return err
	}
	if err = change(folder); err == nil {
		err = folder.copyTo(path)
	}
	return errors.Join(err, folder.Release())
}

// useMySQL calls a function with a new session.
func (a *alone) useMySQL(use func(*dbwire.MySQLSession) error) error {
	conn, err := a.dial()
	if err != nil {
		return err
	}
	session, err := dbwire.ConnectMySQL(conn, "")
	if err != nil {
		return fmt.Errorf("log in to %s: %w", a.machine.config.Program.Name, err)
	}
	defer session.Close()
	return use(session)
}

// migrateMySQL creates the database app, which gets the character set of the settings, and runs migrations in it.
func migrateMySQL(session *dbwire.MySQLSession, migrations []Migration) error {
	if _, err := session.Query("CREATE DATABASE " + control.Database); err != nil {
		return err
	}
	for _, m := range migrations {
		for _, q := range append([]dbwire.Query{{SQL: "USE " + control.Database}}, m.Queries...) {
			if _, err := session.Run(q); err != nil {
				return fmt.Errorf("migration %s: %w", m.Name, err)
			}
		}
	}
	if session.InTransaction() {
		return errors.New("the migrations leave a transaction open: add COMMIT")
	}
	return nil
}

// MySQLIsolation returns the level that transactions have in the MySQL of a folder, given its settings. It is empty if
// a statement may have set another one, by SET PERSIST or at each login.
func (f *Folder) MySQLIsolation(settings []string) string {
	persisted, _ := os.ReadFile(filepath.Join(f.Data(), "mysqld-auto.cnf")) // Most servers have none.
	if strings.Contains(string(persisted), "transaction_isolation") {
		return ""
	}
	level := dbwire.RepeatableRead
	for _, setting := range settings {
		switch _, value, _ := strings.Cut(setting, "="); nameOfMySQLSetting(setting) {
		case "transaction_isolation":
			level = dbwire.MySQLIsolation(value)
		case "init_connect":
			return ""
		}
	}
	return level
}

// emptyMySQL returns the files of a new server, which has accounts but no database, and their key in the cache.
func (p *Program) emptyMySQL(ctx context.Context, args []string) (_ *Snapshot, key []string, err error) {
	info, err := os.Stat(p.binary)
	if err != nil {
		return nil, nil, err
	}
	args = slices.DeleteFunc(slices.Clone(args), func(arg string) bool {
		return !slices.Contains(formatSettings, nameOfMySQLSetting(arg))
	})
	key = []string{
		p.binary, p.Version, fmt.Sprint(info.Size(), info.ModTime().Unix()), mysqlAccounts, fmt.Sprint(p.args, args),
	}
	snapshot, err := cachedSnapshot(key, func(path string) error {
		return deriveFiles(nil, path, func(folder *Folder) error { return p.initializeMySQL(ctx, folder, args) })
	})
	return snapshot, key, err
}

// initializeMySQL lets the server write its first files. It does so as a guest, so they have no real time in them.
func (p *Program) initializeMySQL(ctx context.Context, folder *Folder, args []string) error {
	const name = ".initialize.sql" // MySQL requires an empty folder, but overlooks a hidden file.
	script, initialize := mysqlAccounts, p.runMySQLInitializer
	if p.Name == NameMariaDB {
		tables, err := p.systemTables()
		if err != nil {
			return err
		}
		script = "CREATE DATABASE mysql;\nUSE mysql;\n" + tables + "\nFLUSH PRIVILEGES;\n" + script
		initialize = p.runMariaDBInitializer
	}
	path := filepath.Join(folder.Data(), name)
	if err := errors.Join(os.WriteFile(path, []byte(script), 0o600), handOver(path)); err != nil {
		return err
	}
	if err := initialize(ctx, folder, append(args, "--init-file=./"+name)); err != nil {
		return fmt.Errorf("initialize %s: %w", p.Name, err)
	}
	return os.Remove(path)
}

// runMySQLInitializer runs MySQL in the mode in which it creates its tables and exits.
func (p *Program) runMySQLInitializer(ctx context.Context, folder *Folder, args []string) error {
	var m *Machine
	err := p.runAlone(ctx, folder, append(args, "--initialize-insecure"), 0, func(server *alone) error {
		m = server.machine
		return m.runUntil(m.Ended)
	})
	if errors.Is(err, ErrNoStart) && m.command.ProcessState.Success() {
		return nil
	}
	return err
}

// runMariaDBInitializer starts MariaDB without tables. A login shows that its script has run to the end.
func (p *Program) runMariaDBInitializer(ctx context.Context, folder *Folder, args []string) error {
	return p.runAlone(ctx, folder, append(args, "--skip-grant-tables"), 0, func(server *alone) error {
		return server.useMySQL(func(*dbwire.MySQLSession) error { return nil })
	})
}

// systemTables returns the script with which MariaDB's installer creates the database mysql. The help texts and the
// schema sys are left out: they have more than a hundred files.
func (p *Program) systemTables() (string, error) {
	share := filepath.Join(filepath.Dir(filepath.Dir(p.binary)), "share")
	for _, folder := range []string{"mariadb", "mysql", "."} {
		for _, prefix := range []string{"mariadb", "mysql"} {
			if script, err := os.ReadFile(filepath.Join(share, folder, prefix+"_system_tables.sql")); err == nil {
				return strings.TrimSpace(string(script)), nil
			}
		}
	}
	return "", fmt.Errorf(
		"%s has no mariadb_system_tables.sql or mysql_system_tables.sql: install all of MariaDB's server",
		share)
}
