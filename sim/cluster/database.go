package cluster

import (
	"fmt"
	"runtime"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// applyOptions merges the options of a database. Cluster.Postgres and Cluster.MySQL must call it directly: it takes the
// file and line of the test's call from runtime.Caller(2), to identify the functions passed to MigrateFunc.
func (c *Cluster) applyOptions(
	kind control.GuestKind, name string, options []DatabaseOption,
) (guest *control.Guest, functions []func(string) error, primaries []*Postgres) {
	guest = &control.Guest{Kind: kind}
	for _, o := range options {
		primaries = append(primaries, o.primaries...)
		guest.Settings = append(guest.Settings, o.settings...)
		guest.Migrations = append(guest.Migrations, o.migrations...)
		if o.function != nil {
			_, file, line, _ := runtime.Caller(2)
			guest.Function = fmt.Sprintf("%s %s %s:%d", c.t.Name(), name, file, line)
			functions = append(functions, o.function)
		}
	}
	return guest, functions, primaries
}

func (n *Node) query(session dbwire.Session, sql string) []dbwire.Rows {
	n.c.t.Helper()
	results, err := session.Query(sql)
	if err != nil {
		n.c.t.Fatalf("cluster: query %s: %v", n.name, err)
	}
	return results
}

func lastRows(results []dbwire.Rows) [][]string {
	if len(results) == 0 {
		return nil
	}
	return results[len(results)-1].Values
}
