// Command etcdwal stores records in the write-ahead log of etcd. See package records.
package main

import (
	"errors"
	"io"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

const folder = records.Folder + "/wal"

func open(sync bool) (records.Store, error) {
	wal.SegmentSizeBytes = records.Segment
	log, entries, err := load()
	if errors.Is(err, io.ErrUnexpectedEOF) && wal.Repair(zap.NewNop(), folder) { // repair once, as etcd does
		log, entries, err = load()
	}
	if err != nil {
		return records.Store{}, err
	}
	if !sync {
		log.SetUnsafeNoFsync()
	}
	return records.Store{
		Put: func(n uint64, content []byte) error {
			term := new(uint64(1))
			entry := &raftpb.Entry{Term: term, Index: new(n + 1), Data: content}
			return log.Save(&raftpb.HardState{Term: term}, []*raftpb.Entry{entry})
		},
		Get: func(n uint64) ([]byte, error) {
			if n >= uint64(len(entries)) {
				return nil, nil
			}
			return entries[n].Data, nil
		},
		Close: log.Close,
	}, nil
}

func load() (*wal.WAL, []*raftpb.Entry, error) {
	if !wal.Exist(folder) {
		log, err := wal.Create(zap.NewNop(), folder, nil)
		return log, nil, err
	}
	log, err := wal.Open(zap.NewNop(), folder, &walpb.Snapshot{})
	if err != nil {
		return nil, nil, err
	}
	_, _, entries, err := log.ReadAll()
	if err != nil {
		return nil, nil, errors.Join(err, log.Close())
	}
	return log, entries, nil
}
