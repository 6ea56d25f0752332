package main

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// manyTables adds 200 tables, each with a sequence, two indexes and a row.
const manyTables = `DO $$ BEGIN FOR n IN 1..200 LOOP EXECUTE format(
	'CREATE TABLE t%s (id serial PRIMARY KEY, name text UNIQUE); INSERT INTO t%1$s (name) VALUES (''a'')', n);
	END LOOP; END $$`

// This is TestFixedLostUpdate with a large schema. That adds little time, because each run starts from a snapshot.
func TestLargeSchema(t *testing.T) { deposits(t, "", cluster.SQL(manyTables)) }
