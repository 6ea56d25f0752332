package nodes

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlitefile"
)

// Each setup command leaves an app.db that is not a database. A mere copy is moved to the cache. If app.db is the
// user's file itself, or a link to it, it stays where it is.
func TestASetupLosesNoFileOfTheUser(t *testing.T) {
	need.Program(t, "cp")
	for command, stays := range map[string]bool{
		"cp seed app.db": false, "cp seed app.db && rm seed && false": false,
		"mv seed app.db": true, "ln -s seed app.db": true, "ln seed app.db && touch seed": true,
	} {
		cache := t.TempDir()
		t.Setenv("XDG_CACHE_HOME", cache)
		t.Chdir(t.TempDir())
		require.NoError(t, os.WriteFile("seed", []byte("the only copy"), 0o600))
		require.NoError(t, os.Chtimes("seed", time.Time{}, time.Unix(1e9, 0)))
		_, err := LocalServer{File: "app.db"}.prepareSQLite(Setup{Command: command},
			exec.CommandContext(t.Context(), "/bin/sh", "-c", command).Run)
		require.ErrorIs(t, err, sqlitefile.ErrNoDatabase)
		kept := []string{"app.db"}
		if !stays {
			require.NoFileExists(t, "app.db", command)
			kept, _ = filepath.Glob(filepath.Join(cache, "windtunnel", "setup", "*", "app.db"))
			require.Len(t, kept, 1, command)
		}
		content, err := os.ReadFile(kept[0])
		require.NoError(t, err, command)
		require.Equal(t, "the only copy", string(content), command)
	}
}

func TestASymlinkedDatabaseIsReadWithItsWAL(t *testing.T) {
	need.Program(t, "sqlite3")
	t.Chdir(t.TempDir())
	require.NoError(t, os.Symlink("real.db", "app.db"))
	require.NoError(t, exec.CommandContext(t.Context(), "sqlite3", "app.db", ".dbconfig no_ckpt_on_close on",
		"PRAGMA journal_mode = wal; CREATE TABLE only_in_the_log (a)").Run())
	require.FileExists(t, "real.db-wal")
	files, err := LocalServer{File: "app.db"}.readSQLite("")
	require.NoError(t, err)
	require.Contains(t, string(files[0].Data), "only_in_the_log")
}
