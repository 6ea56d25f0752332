// Package stores checks embedded stores that others have written. Each folder has the program for one of them.
package stores

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestBadger(t *testing.T)            { cluster.Store(t, "./badger") }
func TestBadgerWithoutSync(t *testing.T) { cluster.Store(t, "./badger", "-nosync") }

func TestBbolt(t *testing.T)            { cluster.Store(t, "./bbolt") }
func TestBboltWithoutSync(t *testing.T) { cluster.Store(t, "./bbolt", "-nosync") }

func TestBuntDB(t *testing.T)            { cluster.Store(t, "./buntdb") }
func TestBuntDBWithoutSync(t *testing.T) { cluster.Store(t, "./buntdb", "-nosync") }

func TestEtcdWAL(t *testing.T)            { cluster.Store(t, "./etcdwal") }
func TestEtcdWALWithoutSync(t *testing.T) { cluster.Store(t, "./etcdwal", "-nosync") }

func TestGoleveldb(t *testing.T)            { cluster.Store(t, "./goleveldb") }
func TestGoleveldbWithoutSync(t *testing.T) { cluster.Store(t, "./goleveldb", "-nosync") }

func TestPebble(t *testing.T)            { cluster.Store(t, "./pebble") }
func TestPebbleWithoutSync(t *testing.T) { cluster.Store(t, "./pebble", "-nosync") }

func TestPogreb(t *testing.T)            { cluster.Store(t, "./pogreb") }
func TestPogrebWithoutSync(t *testing.T) { cluster.Store(t, "./pogreb", "-nosync") }

func TestRaftWAL(t *testing.T)            { cluster.Store(t, "./raftwal") }
func TestRaftWALWithoutSync(t *testing.T) { cluster.Store(t, "./raftwal", "-nosync") }

func TestSQLite(t *testing.T)            { cluster.Store(t, "./sqlite") }
func TestSQLiteWithoutSync(t *testing.T) { cluster.Store(t, "./sqlite", "-nosync") }

func TestTidwallWAL(t *testing.T)            { cluster.Store(t, "./tidwallwal") }
func TestTidwallWALWithoutSync(t *testing.T) { cluster.Store(t, "./tidwallwal", "-nosync") }
