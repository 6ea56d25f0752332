package mistakes

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestSetting(t *testing.T) { cluster.New(t).MySQL("db", cluster.Setting("no_such_thing", "1")) }

func TestMigration(t *testing.T) {
	cluster.New(t).MySQL("db", cluster.SQL("DO 1;\n\nINSERT INTO missing VALUES (1)"))
}

func TestOpenTransaction(t *testing.T) { cluster.New(t).MySQL("db", cluster.SQL("BEGIN")) }
