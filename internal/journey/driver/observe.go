package main

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/internal/journey"
	"github.com/windtunnel/windtunnel/internal/records"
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
		// Only a transaction that writes takes an ID.
		next := s.db.Query("SELECT txid_snapshot_xmax(txid_current_snapshot())")[0][0]
		text, _ := json.Marshal(journey.Mark{Wrote: next != latest, NewCookie: newCookie}) // It has only booleans.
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
