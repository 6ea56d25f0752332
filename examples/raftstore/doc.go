// Package raftstore is a replicated key-value store on etcd's Raft, to copy as the start of your own. The same code
// runs in the simulator and, with cmd/raftstore, on real hosts.
//
//	server.go    the task that drives raft.RawNode: ticks, messages, writes, and reads by ReadIndex
//	peers.go     Raft's messages between the servers
//	storage.go   the write-ahead log and the snapshot, and their recovery
//	records.go   files of records with checksums, on a core.Disk
//	state.go     the state machine, with the sessions that make retries safe
//	client.go    a client that retries at the next server
//	facts.go     what a server notes for the invariants of the test
//
// The test in store_test.go runs three servers under crashes, power cuts, failing disks and partitions. It checks that
// the clients' history is linearizable, and the invariants of invariants_test.go. The folder testdata/mutants has
// twelve mistakes that such stores have had.
//
// The example leaves out what does not change how it is tested. Its sessions never expire, and it refuses writes once
// its state nears 4 MiB, the size of one message. Its members are fixed, so a server that has lost its disk cannot be
// replaced: [Run] refuses an empty disk, because Raft forbids using an ID twice. It takes a damaged record for the end
// of the log, as after a crash, so it does not survive a disk that corrupts synced data.
package raftstore
