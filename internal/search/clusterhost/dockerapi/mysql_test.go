package dockerapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSettingsOfMySQLComeFromFilesAndArguments(t *testing.T) {
	c := newContainer(t, "mysql", "mysqld --max-connections 7 --datadir=/x --port=3307", "MYSQL_ROOT_PASSWORD=x")
	c.files["/etc/mysql/conf.d/my.cnf"] = file{content: "[client]\nuser = a\n[mysqld]\n# b = 1\n; c = 1\n" +
		"sql_mode = \"A,B\" # why\nskip-log-bin\nwait_timeout=5 # s\n!includedir /etc/mysql/conf.d/\n"}
	s, err := c.mysqlServer()
	require.NoError(t, err)
	require.Equal(t, []string{"sql_mode=A,B", "skip-log-bin", "wait_timeout=5", "max-connections=7", "port=3307"},
		s.Settings)
	require.Equal(t, 3307, s.Port)
	for command, want := range map[string]string{
		"--ssl-ca=ca.pem": "TLS", "--init-file=a.sql": "init_file", "--log-bin=/logs/a": "log_bin", "bash": `"bash"`,
	} {
		_, err := newContainer(t, "mariadb", command).mysqlServer()
		require.ErrorAs(t, err, new(Refusal), command)
		require.ErrorContains(t, err, want)
	}
}

func TestOnlyMariaDBReadsItsOwnVariables(t *testing.T) {
	env := []string{"MARIADB_ROOT_PASSWORD=a", "MYSQL_USER=b", "MARIADB_DATABASE=c", "MYSQL_DATABASE=d"}
	accounts, err := newContainer(t, "mariadb", "", env...).mysqlAccounts()
	require.NoError(t, err)
	require.Equal(t, mysqlAccounts{rootPassword: "a", user: "b", database: "c"}, accounts)
	_, err = newContainer(t, "mysql", "", env...).mysqlAccounts()
	require.ErrorContains(t, err, "password option is not specified")
}
