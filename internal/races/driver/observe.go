package main

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/races/journey"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// idleTime is how long the service is watched without requests, to learn the statements of its background workers.
const idleTime = 15 * time.Second

// observe sends a journey once, and records a journey.Mark after each step. The command reads the statements between
// the marks from the traffic of the databases.
func observe(t *testing.T, spec journey.Spec, j journey.Journey) {
	s := startService(t, cluster.New(t), spec)
	latest := ""
	mark := func(newCookie bool) {
		next := s.writeMark()
		text, _ := json.Marshal(journey.Mark{Wrote: next != latest, NewCookie: newCookie}) // Booleans cannot fail.
		records.Mark.Send(j.Name, string(text))
		latest = next
	}
	time.Sleep(settleTime)
	mark(false)
	time.Sleep(idleTime)
	mark(false)
	if _, err := s.play(spec.Journeys.Whole(j).Journeys, func() { mark(false) }, mark); err != nil {
		t.Fatal(err)
	}
}

// writeMark returns a text that changes when the SQL database is written.
func (s *service) writeMark() string {
	if s.postgres != nil { // Only a transaction that writes takes an ID.
		return s.postgres.Query("SELECT txid_snapshot_xmax(txid_current_snapshot())")[0][0]
	}
	const status = "SHOW GLOBAL STATUS WHERE variable_name IN "
	rows := s.mysql.Query(status + "('Innodb_rows_inserted', 'Innodb_rows_updated', 'Innodb_rows_deleted')")
	if len(rows) == 0 { // MariaDB lacks these. Unlike MySQL, it leaves temporary tables out of the following ones.
		rows = s.mysql.Query(status + "('Handler_write', 'Handler_update', 'Handler_delete')")
	}
	return fmt.Sprint(rows)
}
