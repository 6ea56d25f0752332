package main

import (
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestBugLostUpdate(t *testing.T)   { depositUnderFaults(t, "lost-update") }
func TestFixedLostUpdate(t *testing.T) { depositUnderFaults(t, "") }

// With innodb_flush_log_at_trx_commit=2, the server syncs its log once a second, and not at each commit.
func TestBugLateFlush(t *testing.T)   { depositAndCutPower(t, "2") }
func TestFixedLateFlush(t *testing.T) { depositAndCutPower(t, "1") }

// The TestReady tests use the ready-made checks of package cluster, which need only requests, and no assertion.
func TestReadyLostUpdate(t *testing.T)        { depositsInOrder(t, "lost-update") }
func TestFixedReadyLostUpdate(t *testing.T)   { depositsInOrder(t, "") }
func TestReadyDoubleCharge(t *testing.T)      { chargeOnce(t, "double-charge") }
func TestFixedReadyDoubleCharge(t *testing.T) { chargeOnce(t, "") }

func startBank(c *cluster.Cluster, bug string, options ...cluster.DatabaseOption) *cluster.MySQL {
	db := c.MySQL("db", append(options, cluster.Migrations("migrations/*.sql"))...)
	c.Start("bank", ".", "-db", db.DSN(), "-bug", bug).WaitForPort(8080)
	return db
}

func post(path string) cluster.Request { return cluster.HTTP("POST", "http://bank:8080/"+path, "") }

// requireDeposits allows more deposits than were confirmed: a deposit whose response is lost may have taken effect.
func requireDeposits(t *testing.T, db *cluster.MySQL, confirmed int) {
	t.Helper()
	balance, err := strconv.Atoi(db.Query("SELECT balance FROM accounts WHERE name = 'ann'")[0][0])
	if err != nil || balance < 100+10*confirmed {
		t.Fatalf("the balance of ann in accounts is %d after %d confirmed deposits", balance, confirmed)
	}
}

func depositUnderFaults(t *testing.T, bug string) {
	c := cluster.New(t)
	db := startBank(c, bug)
	c.Disturb(cluster.Crashes, cluster.Cuts, cluster.SlowLinks)
	var confirmed atomic.Int32
	var clients sync.WaitGroup
	for range 2 {
		clients.Go(func() {
			for range 5 {
				time.Sleep(rand.N(300 * time.Millisecond))
				if _, err := post("deposit?account=ann").Send(); err == nil {
					confirmed.Add(1)
				}
			}
		})
	}
	clients.Wait()
	c.Calm() // ends all faults
	requireDeposits(t, db, int(confirmed.Load()))
}

func depositAndCutPower(t *testing.T, flush string) {
	const deposits = 10
	db := startBank(cluster.New(t), "", cluster.Setting("innodb_flush_log_at_trx_commit", flush))
	for range deposits {
		response, err := post("deposit?account=ann").Send()
		if isTimeout(err) { // The search also delays goroutines, which can cause timeouts but no other error.
			t.Skip("a delay has outlasted the timeout of a request:", err)
		}
		if err != nil || !strings.HasPrefix(response, "200 ") {
			t.Fatalf("a deposit fails before the power cut: %q, %v", response, err)
		}
	}
	db.PowerOff()
	db.Restart()
	requireDeposits(t, db, deposits)
}

// isTimeout reports whether the client or the bank has given up waiting.
func isTimeout(err error) bool {
	return err != nil && (os.IsTimeout(err) || strings.Contains(err.Error(), "status 504"))
}

func bankWith(bug string) func(*cluster.Cluster) *cluster.MySQL {
	return func(c *cluster.Cluster) *cluster.MySQL { return startBank(c, bug) }
}

func depositsInOrder(t *testing.T, bug string) { // Concurrent deposits must be serializable.
	cluster.SerialEquivalenceMySQL(t, bankWith(bug), post("deposit?account=ann"), post("deposit?account=ann"))
}

func chargeOnce(t *testing.T, bug string) { // A charge that is retried must take effect once.
	cluster.RetrySafetyMySQL(t, bankWith(bug), post("charge?order=order1"), post("charge?order=order2"))
}
