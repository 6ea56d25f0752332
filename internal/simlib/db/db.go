// Package db lists the known databases. Each has a package below this one.
//
// The host, the reports and the flag --with find a dbwire.Database here, and ask it for a trait or a part of its
// protocol instead of comparing kinds. A lookup never fails: any other program gets a Database that understands
// nothing. That a database is listed does not mean that it is installed; package servers finds that out.
//
//simvet:outside it serves the host of a cluster, and tests
package db

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/mysql"
	"github.com/windtunnel/windtunnel/internal/simlib/db/postgres"
	"github.com/windtunnel/windtunnel/internal/simlib/db/redis"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlite"
)

// All has the known databases.
var All = []*dbwire.Database{postgres.Database, mysql.Database, redis.Database, sqlite.Database}

var unknown = &dbwire.Database{Protocol: dbwire.Opaque}

// Find returns the first database that matches, or else one without a Kind, whose traffic is opaque.
func Find(matches func(*dbwire.Database) bool) *dbwire.Database {
	if i := slices.IndexFunc(All, matches); i >= 0 {
		return All[i]
	}
	return unknown
}

// Of finds the database of a control.GuestKind, which the result of a run has as a string.
func Of[K ~string](kind K) *dbwire.Database {
	return Find(func(d *dbwire.Database) bool { return K(d.Kind) == kind })
}
