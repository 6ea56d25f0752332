package main

import (
	"strings"
)

// subject is an embedded store or a server that the benchmark searches under faults, such as power cuts.
type subject struct {
	name   string // for a store, also the folder of its program
	module string
	// The tests with and without the subject's safest setting, such as a sync after each write.
	with, without setting
}

func (s subject) String() string { return s.name }

// setting is the name of a test, and the description of its setting in the printed table.
type setting struct{ test, text string }

const (
	storeSeeds  = 100
	serverSeeds = 30
)

// pair returns a subject whose tests are TestX and TestXWithoutSync, where X is test. with and without describe their
// settings.
func pair(test, module, with, without string) subject {
	return subject{
		strings.ToLower(test), module, setting{"Test" + test, with}, setting{"Test" + test + "WithoutSync", without},
	}
}

var stores = []subject{
	pair("Badger", "github.com/dgraph-io/badger/v4", "`SyncWrites`", "default"),
	pair("Bbolt", "go.etcd.io/bbolt", "default", "`NoSync`"),
	pair("Bleve", "github.com/blevesearch/bleve/v2", "default", "`unsafe_batch`"),
	pair("BuntDB", "github.com/tidwall/buntdb", "`Always`", "default"),
	pair("EtcdWAL", "go.etcd.io/etcd/server/v3", "default", "`SetUnsafeNoFsync`"),
	pair("Goleveldb", "github.com/syndtr/goleveldb", "`Sync`", "default"),
	pair("Pebble", "github.com/cockroachdb/pebble/v2", "`Sync`", "`NoSync`"),
	pair("Pogreb", "github.com/akrylysov/pogreb", "sync interval -1", "default"),
	pair("RaftWAL", "github.com/hashicorp/raft-wal", "default", "files that ignore `Sync`"),
	pair("SQLite", "modernc.org/sqlite", "WAL, `FULL`", "WAL, `NORMAL`"),
	pair("TidwallWAL", "github.com/tidwall/wal", "default", "`NoSync`"),
}

var servers = []subject{
	pair("Etcd", "go.etcd.io/etcd/server/v3", "default", "`--unsafe-no-fsync`"),
	pair("NATS", "github.com/nats-io/nats-server/v2", "`sync_interval: always`", "default"),
	pair("Nsqd", "github.com/nsqio/nsq", "`-sync-every=1`", "default"),
	{
		"serf", "github.com/hashicorp/serf",
		setting{"TestSerf", "`-retry-join`"}, setting{"TestSerfWithoutRetries", "`-snapshot`"},
	},
}
