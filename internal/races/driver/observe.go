package main

import (
	"encoding/json"
	"fmt"
	"sync/atomic"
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
	latest, marks := "", 0
	var writer *journey.Step // the latest step that has written
	mark := func(newCookie bool) {
		next := s.writeMark()
		text, _ := json.Marshal(journey.Mark{Wrote: next != latest, NewCookie: newCookie}) // Booleans cannot fail.
		records.Mark.Send(j.Name, string(text))
		if next != latest && marks >= journey.FirstStepMark {
			writer = &j.Steps[marks-journey.FirstStepMark]
		}
		latest, marks = next, marks+1
	}
	time.Sleep(settleTime)
	mark(false)
	time.Sleep(idleTime)
	mark(false)
	u, err := s.play(spec.Journeys.Whole(j).Journeys, func() { mark(false) }, mark)
	if err != nil {
		t.Fatal(err)
	}
	if writer != nil && spec.Settings.Instances == 1 {
		s.probeOverlap(u, *writer)
	}
}

// probeOverlap sends a step twice while the database is paused. A service that handles both at once then has two
// connections waiting, which the command sees in the traffic. If a request ends meanwhile, the probe shows nothing.
func (s *service) probeOverlap(u *user, step journey.Step) {
	s.database.Pause()
	var ended atomic.Bool
	for range 2 {
		request, _ := u.Fill(step) // The step has been sent before.
		go func() {
			_, _ = u.sendInGroup(request, s.routes[0])
			ended.Store(true)
		}()
		time.Sleep(settleTime / 2) // One worker of several may accept both connections if they arrive together.
	}
	if !ended.Load() {
		records.Resumed.Send(step.ID, "")
	}
	s.database.Resume()
	time.Sleep(settleTime)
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
