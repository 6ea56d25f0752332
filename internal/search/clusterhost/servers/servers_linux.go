package servers

import (
	"context"
	"fmt"
	"os"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/dockerapi"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/guest"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/migrate"
)

// Server is an installed program. Its Kind is empty unless it is a known database.
type Server struct {
	*guest.Program
	Engine
	Kind control.GuestKind
}

// Engine prepares the starts of an installed program. A nil snapshot has no files.
type Engine interface {
	// SettingArgs returns the arguments for settings of the form name=value.
	SettingArgs(settings []string) ([]string, error)
	// WhileMigrating returns the server's arguments for the start in which migrations run, before a snapshot is taken.
	WhileMigrating(args []string) []string
	// Migrated returns the files after migrations have run in control.Database.
	Migrated(ctx context.Context, args []string, r migrate.Reader, sources []control.Migration) (*guest.Snapshot, error)
	// WithLogins returns the files with more superusers and their databases. The names must need no escapes in quotes.
	WithLogins(ctx context.Context, logins []dbwire.Login) (*guest.Snapshot, error)
	// Initialized returns the files and the log that the entry point of the server's Docker image would leave, and
	// calls notify for each difference from the image. The error may come from s.Initialize, or be a guest.ErrNoStart.
	Initialized(ctx context.Context, s dockerapi.Server, notify func(string)) (_ *guest.Folder, log string, _ error)
	// Configure writes the files that give a node its role, and returns the program that reads them.
	Configure(f *guest.Folder, node string, r *control.Guest) (*guest.Program, error)
	// Isolation returns the default isolation level of transactions, or "" if a statement may have changed it.
	Isolation(f *guest.Folder, settings []string) string
	HasExtension(name string) bool
}

// plain is the Engine of a program that needs no preparation. The other engines embed it.
type plain struct{ *guest.Program }

func (plain) SettingArgs([]string) ([]string, error)                              { return nil, nil }
func (plain) WhileMigrating(args []string) []string                               { return args }
func (plain) WithLogins(context.Context, []dbwire.Login) (*guest.Snapshot, error) { return nil, nil }
func (plain) Isolation(*guest.Folder, []string) string                            { return "" }
func (plain) HasExtension(string) bool                                            { return false }

func (plain) Migrated(context.Context, []string, migrate.Reader, []control.Migration) (*guest.Snapshot, error) {
	return nil, nil
}

func (plain) Initialized(context.Context, dockerapi.Server, func(string)) (*guest.Folder, string, error) {
	folder, err := guest.NewFolder(nil)
	return folder, "", err
}

func (p plain) Configure(*guest.Folder, string, *control.Guest) (*guest.Program, error) {
	return p.Program, nil
}

// newFiles returns the initial files of a server, which write creates. They are cached by key and by the server's
// binary.
func (p plain) newFiles(key string, write func(*guest.Folder) error) (*guest.Snapshot, error) {
	info, err := os.Stat(p.Binary)
	if err != nil {
		return nil, err
	}
	return guest.Cached(nil, []string{p.Binary, p.Version, fmt.Sprint(info.Size(), info.ModTime().Unix()), key}, write)
}

// keyOf returns the key in the cache for migrations that run with arguments.
func keyOf(args []string, migrations []migrate.Migration) []string {
	key := []string{fmt.Sprintf("%q", args)}
	for _, m := range migrations {
		key = append(key, fmt.Sprint(len(m.Queries)))
		for _, q := range m.Queries {
			key = append(key, q.SQL, q.Input)
		}
	}
	return key
}
