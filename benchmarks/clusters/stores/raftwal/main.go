// Command raftwal stores records in hashicorp/raft-wal, a write-ahead log. See package records.
package main

import (
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

func open(sync bool) (records.Store, error) {
	var files types.VFS = fs.New()
	if !sync {
		files = filesWithoutSync{files}
	}
	log, err := wal.Open(records.Folder, wal.WithSegmentSize(records.Segment),
		wal.WithSegmentFiler(segment.NewFiler(records.Folder, files)))
	return records.Store{
		Put: func(n uint64, content []byte) error {
			return log.StoreLog(&raft.Log{Index: n + 1, Term: 1, Data: content})
		},
		Get: func(n uint64) ([]byte, error) {
			var entry raft.Log
			err := log.GetLog(n+1, &entry)
			return entry.Data, err
		},
		Close: log.Close, Missing: wal.ErrNotFound,
	}, err
}

// filesWithoutSync creates segments that are never synced. The log has no setting for that.
type filesWithoutSync struct{ types.VFS }

func (f filesWithoutSync) Create(folder, name string, size uint64) (types.WritableFile, error) {
	file, err := f.VFS.Create(folder, name, size)
	return fileWithoutSync{file}, err
}

type fileWithoutSync struct{ types.WritableFile }

func (fileWithoutSync) Sync() error { return nil }
