package guest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/process/leftovers"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/guest"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/servers"
	"github.com/windtunnel/windtunnel/internal/simlib/db/migrate"
)

// TestMain gives the tests of package guest a real PostgreSQL server with a migration applied. They cannot import
// package servers themselves, because that would be an import cycle.
func TestMain(m *testing.M) {
	leftovers.RunGuardIfAsked()
	guest.Postgres = func(t *testing.T, migration string) (*guest.Program, *guest.Snapshot) {
		server, err := servers.Find(control.Postgres, "", "")
		require.NoError(t, err)
		files, err := server.Migrated(t.Context(), nil, migrate.Reader{}, []control.Migration{{SQL: migration}})
		require.NoError(t, err)
		return server.Program, files
	}
	m.Run()
}
