package guest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
)

// postgresConf makes a run cheap, and keeps the server in its folder. None of it changes what a transaction sees.
// The server keeps its WAL for standbys, which start from its first files and may be away for long.
const postgresConf = `listen_addresses = '0.0.0.0'
unix_socket_directories = ''
dynamic_shared_memory_type = mmap
min_dynamic_shared_memory = 2MB
huge_pages = off
shared_buffers = 8MB
max_files_per_process = 128
max_logical_replication_workers = 0
autovacuum = off
jit = off
recovery_init_sync_method = syncfs
wal_init_zero = off
wal_keep_size = 1GB
update_process_title = off
log_checkpoints = off
log_line_prefix = ''
timezone = UTC
log_timezone = UTC
datestyle = 'iso, mdy'
default_text_search_config = 'pg_catalog.english'
`

// postgresAccess lets postgres in with any password. The server has no real port.
const postgresAccess = `host all postgres all trust
host all all all scram-sha-256
host replication postgres all trust
`

// SetupSkew is the error of a server's clock while it is migrated, so that its rows are older than those of all runs.
const SetupSkew = -time.Hour

var snapshots memo[Snapshot]

// Migrated returns the files of PostgreSQL after the migrations have run in the database app. They are kept in the
// user's cache, and are the same wherever they are made: the server has a fixed seed and virtual time.
func (p *Program) Migrated(ctx context.Context, args []string, migrations []Migration) (*Snapshot, error) {
	empty, key, err := p.empty(ctx, Bytes)
	if err != nil || len(migrations) == 0 && !limitsStandbys(args) {
		return empty, err
	}
	key = append(key, strconv.Itoa(len(args)))
	key = append(key, args...)
	for _, m := range migrations {
		key = append(key, strconv.Itoa(len(m.Queries)))
		for _, q := range m.Queries {
			key = append(key, q.SQL, q.Input)
		}
	}
	return cachedSnapshot(key, func(path string) error {
		folder, err := NewFolder(empty)
		if err != nil {
			return err
		}
		err = p.migrate(ctx, folder, args, control.Database, migrations)
		if err == nil {
			err = folder.copyTo(path)
		}
		return errors.Join(err, folder.Release())
	})
}

// empty returns the files of a new server, and their key in the cache.
func (p *Program) empty(ctx context.Context, locale Locale) (_ *Snapshot, key []string, err error) {
	info, err := os.Stat(p.binary)
	if err != nil {
		return nil, nil, err
	}
	key = []string{p.binary, p.Version, fmt.Sprint(info.Size(), info.ModTime().Unix()), postgresConf, postgresAccess}
	key = append(key, fmt.Sprint(uint64(systemIdentifier)))
	if locale != Bytes {
		key = append(key, string(locale))
	}
	snapshot, err := cachedSnapshot(key, func(path string) error { return p.initialize(ctx, locale, path) })
	return snapshot, key, err
}

func cachedSnapshot(key []string, create func(path string) error) (*Snapshot, error) {
	name := "files-" + digest(append(slices.Clone(key), libraryDigest())...)
	return snapshots.get(name, func() (*Snapshot, error) {
		path, err := cached(name, create)
		if err != nil {
			return nil, err
		}
		return readSnapshot(path)
	})
}

// Derived returns the snapshot of a key, which lasts as long as this process. The first time, create is called to make
// it by Machine.Save.
func Derived(key string, create func(path string) error) (*Snapshot, error) {
	return snapshots.get("derived "+key, func() (*Snapshot, error) {
		root, err := workspace()
		if err != nil {
			return nil, err
		}
		path := filepath.Join(root, "snapshot-"+digest(key))
		if err := create(path); err != nil {
			return nil, errors.Join(err, os.RemoveAll(path))
		}
		return readSnapshot(path)
	})
}

var errInitdb = errors.New("initdb fails")

// initialize writes the files of a server with the usual databases and an empty one, app.
func (p *Program) initialize(ctx context.Context, locale Locale, path string) error {
	folder, err := NewFolder(nil)
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder.path)
	initdb := exec.CommandContext(ctx, filepath.Join(filepath.Dir(p.binary), "initdb"), "--pgdata", folder.Data(),
		"--username=postgres", "--auth=trust", "--no-sync", "--encoding=UTF8", "--wal-segsize=1")
	initdb.Args = append(initdb.Args, strings.Fields(string(locale))...)
	if _, err := output(asGuest(initdb, folder.path)); err != nil {
		return fmt.Errorf("%w: %w", errInitdb, err)
	}
	conf := postgresConf
	if p.major >= 18 {
		conf += "io_method = sync\n" // it saves three processes
	}
	err = errors.Join(os.WriteFile(filepath.Join(folder.Data(), "postgresql.conf"), []byte(conf), 0o600),
		os.WriteFile(filepath.Join(folder.Data(), "pg_hba.conf"), []byte(postgresAccess), 0o600),
		setSystemIdentifier(folder.Data()))
	if err != nil {
		return err
	}
	create := "CREATE DATABASE " + control.Database
	if p.major >= 15 {
		create += " STRATEGY file_copy" // it leaves less WAL
	}
	// A standby streams whole segments, and that of initdb has real times.
	steps := []Migration{singleQuery("initialization", create), singleQuery("initialization", "SELECT pg_switch_wal()")}
	if err := p.migrate(ctx, folder, nil, "postgres", steps); err != nil {
		return err
	}
	return folder.copyTo(path)
}

// migrate starts the server alone, runs the migrations, and shuts it down.
func (p *Program) migrate(ctx context.Context, folder *Folder, args []string, database string, all []Migration) error {
	return p.runAlone(ctx, folder, WithoutStandbys(args), uint64(len(all)), func(server *alone) error {
		session, err := server.logIn(database)
		if err != nil {
			return err
		}
		for _, m := range all {
			for _, q := range m.Queries {
				if _, err := session.Run(q); err != nil {
					return fmt.Errorf("migration %s: %w", m.Name, err)
				}
			}
		}
		if session.InTransaction() {
			return errors.New("the migrations leave a transaction open: add COMMIT")
		}
		// A new session writes the relation cache of its database, which the snapshot then has.
		for _, name := range []string{"postgres", control.Database} {
			_, _ = server.logIn(name) // A migration may have forbidden logins; that only makes runs slower.
		}
		return nil
	})
}

func (a *alone) logIn(database string) (*dbwire.Session, error) {
	conn, err := a.dial()
	if err != nil {
		return nil, err
	}
	session, err := dbwire.Connect(conn, database)
	if err != nil {
		return nil, fmt.Errorf("log in to %s: %w", namePostgres, err)
	}
	return session, nil
}

// maxSetupWait is for how long, in virtual time, the host waits for a server that runs alone.
const maxSetupWait = 10 * time.Minute

// runUntil lets time pass for a server that runs alone, until a condition holds.
func (m *Machine) runUntil(done func() bool) error {
	for limit := m.now + int64(maxSetupWait); !done(); m.RunTimers(m.Next() + 1) {
		switch {
		case m.err != nil:
			return m.err
		case m.Ended():
			return errors.New("the server has exited")
		case m.Next() > limit:
			return fmt.Errorf("the server has not responded for %v of virtual time", maxSetupWait)
		}
	}
	return m.err
}

// shutDown ends PostgreSQL or MySQL cleanly, so that its next start needs no recovery.
func (m *Machine) shutDown() error {
	if m.config.Program.IsMySQL() {
		m.Signal(syscall.SIGTERM)
	} else {
		m.Signal(syscall.SIGINT)
	}
	return m.runUntil(m.Ended)
}

// Save shuts PostgreSQL down, and copies its files to a new folder.
func (m *Machine) Save(path string) error {
	if err := m.shutDown(); err != nil {
		return err
	}
	return m.config.Folder.copyTo(path)
}

// DefaultIsolation returns the level that transactions have in the PostgreSQL of a folder, given its settings. It is
// empty if migrations may have set another one for a database, a role or the system.
func (f *Folder) DefaultIsolation(settings []string) string {
	const dbRoleSetting = "global/2964" // the file of that catalog
	for _, name := range []string{dbRoleSetting, "postgresql.auto.conf"} {
		content, err := os.ReadFile(filepath.Join(f.Data(), name))
		if err != nil || bytes.Contains(content, []byte("default_transaction_isolation")) {
			return ""
		}
	}
	level := dbwire.ReadCommitted
	for _, setting := range settings {
		level = cmp.Or(dbwire.DefaultIsolation(setting), level)
	}
	return level
}

// SettingArgs returns the arguments of PostgreSQL for settings of the form name=value.
func SettingArgs(settings []string) (args []string, err error) {
	for _, setting := range settings {
		if name, _, _ := strings.Cut(setting, "="); strings.EqualFold(name, "port") {
			return nil, fmt.Errorf("the port of PostgreSQL is always %d: each node has its own", control.PostgresPort)
		}
		args = append(args, "-c", setting)
	}
	return args, nil
}
