package guest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
)

// Login is a superuser with a database that it owns. PostgreSQL admits it with any password. The names must need no
// escapes within quotes.
type Login struct{ User, Password, Database string }

// WithLogins returns the files of PostgreSQL or MySQL with more users and databases. They are kept in the user's cache.
func (p *Program) WithLogins(ctx context.Context, logins []Login) (*Snapshot, error) {
	if p.IsMySQL() {
		return p.MigratedMySQL(ctx, nil, createMySQLLogins(logins))
	}
	empty, err := p.Migrated(ctx, nil, nil)
	if err != nil {
		return nil, err
	}
	access, statements := p.createLogins(logins)
	if len(statements) == 0 {
		return empty, nil
	}
	return cachedSnapshot([]string{filepath.Base(empty.path), access, fmt.Sprint(statements)}, func(path string) error {
		folder, err := NewFolder(empty)
		if err != nil {
			return err
		}
		err = os.WriteFile(filepath.Join(folder.Data(), "pg_hba.conf"), []byte(access+postgresAccess), 0o600)
		if err == nil {
			err = p.migrate(ctx, folder, nil, "postgres", statements)
		}
		if err == nil {
			err = folder.copyTo(path)
		}
		return errors.Join(err, folder.Release())
	})
}

// createLogins returns the lines of pg_hba.conf and the statements for what an empty server lacks.
func (p *Program) createLogins(logins []Login) (access string, statements []Migration) {
	users, databases := []string{"postgres"}, []string{"postgres", "template0", "template1", control.Database}
	for _, l := range logins {
		if !slices.Contains(users, l.User) {
			users = append(users, l.User)
			access += fmt.Sprintf("host all,replication \"%s\" all trust\n", l.User)
			statements = append(statements, singleQuery("of user "+l.User, `CREATE USER "`+l.User+`" SUPERUSER`))
		}
		if !slices.Contains(databases, l.Database) {
			databases = append(databases, l.Database)
			create := `CREATE DATABASE "` + l.Database + `" OWNER "` + l.User + `"`
			if p.major >= 15 {
				create += " STRATEGY file_copy" // it leaves less WAL
			}
			statements = append(statements, singleQuery("of database "+l.Database, create))
		}
	}
	return access, statements
}

func createMySQLLogins(logins []Login) (statements []Migration) {
	for _, l := range logins {
		account := "'" + l.User + "'@'%'"
		statements = append(statements, singleQuery("of user "+l.User, fmt.Sprintf(
			"CREATE USER IF NOT EXISTS %s; ALTER USER %[1]s IDENTIFIED BY %s; GRANT ALL ON *.* TO %[1]s "+
				"WITH GRANT OPTION; CREATE DATABASE IF NOT EXISTS `%[3]s`",
			account, dbwire.QuoteMySQL(l.Password), l.Database)))
	}
	return statements
}
