package guest

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMySQLIsIdentifiedByItsVersion(t *testing.T) {
	for printed, want := range map[string]string{
		"/opt/1.2.3/mysqld  Ver 9.6.0 for Linux on x86_64 (conda-forge)":       "MySQL 9.6.0",
		"mariadbd  Ver 10.11.14-MariaDB-0+deb12u2 for debian-linux-gnu on x86": "MariaDB 10.11.14",
	} {
		p := &Program{}
		require.NoError(t, p.identifyMySQL(printed))
		require.Equal(t, want, p.Name+" "+p.Version)
		require.True(t, p.IsMySQL())
	}
	require.ErrorContains(t, new(Program).identifyMySQL("mysqld  Ver 8.0.9 for Linux"), "install version 8.0.30")
	require.ErrorContains(t, new(Program).identifyMySQL("mysqld  Ver 10.5.2-MariaDB"), "install version 10.6.0")
}

func TestSettingsOfMySQLCannotMoveTheServer(t *testing.T) {
	for setting, want := range map[string]string{
		"port=1": "always 3306", "loose-Bind-Address=::1": "bind_address cannot be set", "--sql-mode=": "no valid name",
	} {
		_, err := MySQLArgs([]string{setting})
		require.ErrorContains(t, err, want)
	}
}

// Its files would stay in the cache.
func TestAnInitializerThatDiesSilentlyHasFailed(t *testing.T) {
	needServers(t)
	shell, err := Find("sh", "/")
	require.NoError(t, err)
	for script, want := range map[string]error{"exit 0": nil, "exit 2": ErrNoStart} {
		folder, err := NewFolder(nil)
		require.NoError(t, err)
		require.ErrorIs(t, shell.runMySQLInitializer(t.Context(), folder, []string{"-c", script}), want)
		require.NoError(t, folder.Release())
	}
}
