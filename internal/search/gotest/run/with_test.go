package run

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A value of type With holds the flags that give tests database servers: --with, --env, --setup and --disturb.
func TestWithHasAServerForEachPort(t *testing.T) {
	servers, err := With{Servers: []string{
		"postgres://ann:pw@localhost/shop?sslmode=disable", "postgresql://bob@127.0.0.1:5432", "postgres://[::1]:5433",
		"redis", "redis://:pw@localhost:6380/3",
	}}.servers()
	require.NoError(t, err)
	login := func(user, database string) dbwire.Login { return dbwire.Login{User: user, Database: database} }
	require.Equal(t, []nodes.LocalServer{
		{
			Name: "postgres", Kind: control.Postgres, Port: 5432,
			Logins: []dbwire.Login{login("ann", "shop"), login("bob", "bob")},
		},
		{
			Name: "postgres-5433", Kind: control.Postgres, Port: 5433,
			Logins: []dbwire.Login{login("postgres", "postgres")},
		},
		{Name: "redis", Kind: control.Redis, Port: 6379},
		{Name: "redis-6380", Kind: control.Redis, Port: 6380, Password: "pw"},
	}, servers)
}

func TestWithRefusesWrongValuesWithoutShowingSecrets(t *testing.T) {
	servers := func(values ...string) With { return With{Servers: values} }
	env := func(value string) With { return With{Servers: []string{"redis"}, Env: []string{value}} }
	for message, w := range map[string]With{
		`there is no server "mongodb"`:   servers("mongodb://ann:hunter2@localhost"),
		"the user ann has two passwords": servers("mysql://ann:hunter2@localhost/a", "mysql://ann@localhost/b"),
		`there is no server ""`:          servers(""),
		"neither a server nor a URL":     servers("postgres://ann:hunter2@localhost:x"),
		"or a URL such as":               servers("postgres:5433"),
		`the host is "db.example.com"`:   servers("postgres://ann:hunter2@db.example.com"),
		"the port is 65536":              servers("redis://localhost:65536"),
		`the name "a\"; DROP"`:           servers("postgres://localhost/a%22;%20DROP"),
		"the only user of Redis":         servers("redis://ann:hunter2@localhost"),
		"different servers have port":    servers("postgres", "redis://localhost:5432"),
		"a name must have only letters":  env("hunter2!"),
		"TMPDIR cannot be set":           env("TMPDIR=/hunter2"),
		"WITH_TEST_UNSET is not set":     env("WITH_TEST_UNSET"),
		`there is no fault "earthquake"`: {Servers: []string{"redis"}, Disturb: []string{"cuts", "earthquake"}},
		"need --with":                    {Setup: "true"},
	} {
		err := w.Validate()
		require.ErrorContains(t, err, message)
		require.NotContains(t, err.Error(), "hunter2")
	}
	require.NoError(t, With{}.Validate())
}

func TestWithReplacesTheVariablesOfARealPostgres(t *testing.T) {
	t.Setenv("PGOPTIONS", "-c jit=off")
	w := With{Servers: []string{"redis", "postgres://ann@localhost:5433/shop"}, Env: []string{"PGOPTIONS", "A=b=c"}}
	servers, err := w.servers()
	require.NoError(t, err)
	require.Equal(t, []string{
		"PGX_TEST_DATABASE=x", "PGHOST=localhost", "PGPORT=5433", "PGUSER=ann",
		"PGDATABASE=shop", "PGSSLMODE=disable", "PGOPTIONS=-c jit=off", "A=b=c",
	}, w.environ([]string{"PGHOSTADDR=192.0.2.1", "PGSERVICE=live", "PGX_TEST_DATABASE=x"}, servers))
}

func TestFailureFilesKeepServerFlagsButNoSecrets(t *testing.T) {
	t.Setenv("TOKEN", "hunter2")
	l := &Localhost{With: With{
		Servers: []string{"postgres://ann:hunter2@localhost/shop", "postgres://localhost?password=hunter2"},
		Env:     []string{"TOKEN", "A=b c"}, Setup: "make db", Folder: "/module", Disturb: []string{"cuts", "pauses"},
	}}
	const kept = `{"servers":["postgres://ann@localhost/shop","postgres://localhost"],"env":["TOKEN","A=b c"],` +
		`"setup":"make db","folder":"..","disturb":["cuts","pauses"]}`
	require.EqualValues(t, kept, l.failureFileEntry(gotest.Package{Folder: "/module/store"}))

	read, err := RecordedServers(explore.File{Config: map[string]string{"with": kept}})
	require.NoError(t, err)
	require.Equal(t, " --with=postgres://ann@localhost/shop --with=postgres://localhost --env=TOKEN --env='A=b c'"+
		" --setup='make db' --disturb=cuts,pauses", read.Flags())
	require.Equal(t, read.Flags(), l.Flags())

	_, err = RecordedServers(explore.File{Config: map[string]string{"with": "{"}})
	require.ErrorContains(t, err, "damaged")
}

func TestTheWorkingFolderIsNotRedactedAsAPassword(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("PWD", folder)
	t.Setenv("MYSQL_PWD", "k7f3a9c1d2e4")
	require.Equal(t, []string{folder, "${secrets.MYSQL_PWD}"}, With{}.PublicArgs([]string{folder, "k7f3a9c1d2e4"}))
}
