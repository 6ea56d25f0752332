package main

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// The ready-made checks of package cluster need no assertion, only requests: post(i, path) is a request of client i.
func TestReadyLostUpdate(t *testing.T)        { depositsInOrder(t, "lost-update") }
func TestFixedReadyLostUpdate(t *testing.T)   { depositsInOrder(t, "") }
func TestReadyWriteSkew(t *testing.T)         { clerksInOrder(t, "write-skew") }
func TestFixedReadyWriteSkew(t *testing.T)    { clerksInOrder(t, "") }
func TestReadyDoubleCharge(t *testing.T)      { chargeOnce(t, "double-charge") }
func TestFixedReadyDoubleCharge(t *testing.T) { chargeOnce(t, "") }

func shopWith(bug string) func(*cluster.Cluster) *cluster.Postgres {
	return func(c *cluster.Cluster) *cluster.Postgres { return startShop(c, bug) }
}

func depositsInOrder(t *testing.T, bug string) {
	cluster.SerialEquivalence(t, shopWith(bug), post(0, "deposit?account=ann"), post(1, "deposit?account=ann"))
}

func clerksInOrder(t *testing.T, bug string) {
	cluster.SerialEquivalence(t, shopWith(bug), post(0, "leave?clerk=ann"), post(1, "leave?clerk=bob"))
}

func chargeOnce(t *testing.T, bug string) {
	cluster.RetrySafety(t, shopWith(bug), post(0, "charge?order=order1"), post(1, "charge?order=order2"))
}
