// Package stores checks that third-party embedded stores keep their data through power cuts; see cluster.Store. Each
// folder has the program for one store.
package stores

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestBadger(t *testing.T)            { cluster.New(t).Store("./badger") }
func TestBadgerWithoutSync(t *testing.T) { cluster.New(t).Store("./badger", "-nosync") }

func TestBbolt(t *testing.T)            { cluster.New(t).Store("./bbolt") }
func TestBboltWithoutSync(t *testing.T) { cluster.New(t).Store("./bbolt", "-nosync") }

func TestBleve(t *testing.T)            { cluster.New(t).Store("./bleve") }
func TestBleveWithoutSync(t *testing.T) { cluster.New(t).Store("./bleve", "-nosync") }

func TestBuntDB(t *testing.T)            { cluster.New(t).Store("./buntdb") }
func TestBuntDBWithoutSync(t *testing.T) { cluster.New(t).Store("./buntdb", "-nosync") }

func TestEtcdWAL(t *testing.T)            { cluster.New(t).Store("./etcdwal") }
func TestEtcdWALWithoutSync(t *testing.T) { cluster.New(t).Store("./etcdwal", "-nosync") }

func TestGoleveldb(t *testing.T)            { cluster.New(t).Store("./goleveldb") }
func TestGoleveldbWithoutSync(t *testing.T) { cluster.New(t).Store("./goleveldb", "-nosync") }

func TestPebble(t *testing.T)            { cluster.New(t).Store("./pebble") }
func TestPebbleWithoutSync(t *testing.T) { cluster.New(t).Store("./pebble", "-nosync") }

func TestPogreb(t *testing.T)            { cluster.New(t).Store("./pogreb") }
func TestPogrebWithoutSync(t *testing.T) { cluster.New(t).Store("./pogreb", "-nosync") }

func TestRaftWAL(t *testing.T)            { cluster.New(t).Store("./raftwal") }
func TestRaftWALWithoutSync(t *testing.T) { cluster.New(t).Store("./raftwal", "-nosync") }

func TestSQLite(t *testing.T)            { cluster.New(t).Store("./sqlite") }
func TestSQLiteWithoutSync(t *testing.T) { cluster.New(t).Store("./sqlite", "-nosync") }

func TestTidwallWAL(t *testing.T)            { cluster.New(t).Store("./tidwallwal") }
func TestTidwallWALWithoutSync(t *testing.T) { cluster.New(t).Store("./tidwallwal", "-nosync") }
