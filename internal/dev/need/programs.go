package need

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Installed ends a test if something was not found: the test fails in CI, and skips itself elsewhere.
func Installed(t testing.TB, what string, found bool) {
	t.Helper()
	isDeferred := deferIf(t, !found)
	if !found && !isDeferred && os.Getenv("CI") != "" && effort() > quick {
		t.Fatalf("%s is not installed, and CI must run this test", what)
	}
	if !found {
		t.Skipf("%s is not installed", what)
	}
}

// Program marks a test that needs one of some programs, at any level of WINDTUNNEL_EFFORT. A name may be a pattern for
// an absolute path.
func Program(t testing.TB, alternatives ...string) {
	t.Helper()
	found := false
	for _, name := range alternatives {
		_, err := exec.LookPath(name)
		matches, _ := filepath.Glob(name)
		found = found || err == nil || filepath.IsAbs(name) && len(matches) > 0
	}
	Installed(t, strings.Join(alternatives, " or "), found)
}

// CC marks a test that needs Linux and a C compiler, as every test with a guest does. The test runs only if
// WINDTUNNEL_EFFORT is "system" or higher.
func CC(t testing.TB) {
	t.Helper()
	Linux(t)
	skipBelowSystem(t)
	Program(t, "cc")
}

// Postgres marks a test that runs PostgreSQL as a guest.
func Postgres(t testing.TB) {
	t.Helper()
	CC(t)
	Program(t, "postgres", "/usr/lib/postgresql/*/bin/postgres", "/usr/pgsql-*/bin/postgres")
}

// Redis marks a test that runs Redis or Valkey as a guest.
func Redis(t testing.TB) {
	t.Helper()
	CC(t)
	Program(t, "redis-server", "valkey-server")
}

// MySQL marks a test that runs MySQL or MariaDB as a guest.
func MySQL(t testing.TB) {
	t.Helper()
	CC(t)
	Program(t, "mariadbd", "mysqld", "/usr/sbin/mariadbd", "/usr/sbin/mysqld")
}
