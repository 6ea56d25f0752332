package logstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
)

// Bug is a mistake that can be reintroduced.
type Bug string

// The bugs.
const (
	NoBug Bug = ""
	// TornTail leaves an incomplete record at the end of the log. What is appended behind it is never read.
	TornTail Bug = "torn-tail"
	// RenameWithoutSync replaces the snapshot by a file that may not be on the disk yet.
	RenameWithoutSync Bug = "rename-without-sync"
	// IgnoredSyncError returns from Put as if the record was on the disk, although the disk has said that it is not.
	IgnoredSyncError Bug = "ignored-sync-error"
)

// Store has records in a folder. It is for one goroutine of one process.
type Store struct {
	folder string
	bug    Bug
	log    *os.File
	length int // length of the log, in records
}

// maxLog is the number of records after which the log is compacted into the snapshot.
const maxLog = 12

// Open returns the store of a folder, which must exist.
func Open(folder string, bug Bug) (*Store, error) {
	s := &Store{folder: folder, bug: bug}
	var err error
	if s.log, err = os.OpenFile(s.path("log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
		return nil, err
	}
	if err := s.syncFolder(); err != nil || bug == TornTail {
		return s, err
	}
	// The last record may be incomplete, and an earlier process may have failed to sync other records. So all readable
	// records are written again.
	return s, s.compact()
}

func (s *Store) path(name string) string { return filepath.Join(s.folder, name) }

// Put adds or replaces a record. If it returns nil, the record survives whatever happens. After an error, the store
// must be opened again.
func (s *Store) Put(number uint64, data []byte) error {
	if s.length >= maxLog {
		if err := s.compact(); err != nil {
			return err
		}
	}
	if _, err := s.log.Write(encode(number, data)); err != nil {
		return err
	}
	s.length++
	if err := s.log.Sync(); err != nil && s.bug != IgnoredSyncError {
		return err
	}
	return nil
}

// Records returns all records by their numbers.
func (s *Store) Records() (map[uint64][]byte, error) {
	all, err := s.read()
	records := map[uint64][]byte{}
	for len(all) > 0 {
		size := recordSize(all)
		records[binary.BigEndian.Uint64(all[8:])] = all[head:size]
		all = all[size:]
	}
	return records, err
}

// read returns the snapshot, with the records of the log behind it up to the first incomplete one.
func (s *Store) read() ([]byte, error) {
	snapshot, err := os.ReadFile(s.path("snapshot"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if whole := wholeRecords(snapshot); whole < len(snapshot) {
		return nil, fmt.Errorf("the snapshot is damaged at byte %d of %d", whole, len(snapshot))
	}
	log, err := os.ReadFile(s.path("log"))
	return append(snapshot, log[:wholeRecords(log)]...), err
}

// compact moves the records of the log to a new snapshot, which replaces the old one.
func (s *Store) compact() error {
	all, err := s.read()
	if err != nil {
		return err
	}
	if err := s.writeFile("snapshot.new", all); err != nil {
		return err
	}
	if err := os.Rename(s.path("snapshot.new"), s.path("snapshot")); err != nil {
		return err
	}
	if err := s.syncFolder(); err != nil {
		return err
	}
	s.length = 0
	return errors.Join(s.log.Truncate(0), s.log.Sync())
}

func (s *Store) writeFile(name string, data []byte) error {
	file, err := os.Create(s.path(name))
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.Write(data); err != nil || s.bug == RenameWithoutSync {
		return err
	}
	return file.Sync()
}

func (s *Store) syncFolder() error {
	folder, err := os.Open(s.folder)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// head is the size of a record's header: the data's length, a checksum of the rest, and the record's number.
const head = 4 + 4 + 8

func encode(number uint64, data []byte) []byte {
	record := binary.BigEndian.AppendUint32(nil, uint32(len(data)))
	record = append(record, 0, 0, 0, 0)
	record = binary.BigEndian.AppendUint64(record, number)
	record = append(record, data...)
	binary.BigEndian.PutUint32(record[4:], crc32.ChecksumIEEE(record[8:]))
	return record
}

// recordSize returns the size of the first record of a file, or 0 if it is not whole.
func recordSize(file []byte) int {
	if len(file) < head {
		return 0
	}
	size := head + int(binary.BigEndian.Uint32(file))
	if size > len(file) || binary.BigEndian.Uint32(file[4:]) != crc32.ChecksumIEEE(file[8:size]) {
		return 0
	}
	return size
}

// wholeRecords returns the size of all records up to the first one that is not whole.
func wholeRecords(file []byte) (size int) {
	for {
		next := recordSize(file[size:])
		if next == 0 {
			return size
		}
		size += next
	}
}
