// Package journal is an example of a durable system to test: a write-ahead log, with everything that makes one survive
// a machine that crashes, and a disk that fails.
//
//   - Each record has a checksum, since a crash may keep any part of what was not synced.
//   - [Open] copies what it finds to a new file, syncs it, and gives it its name only then. So it neither relies on
//     writes that an earlier process did not sync, nor leaves remains of them behind the last record.
//   - After a failure the journal takes no more records: after a Sync that failed, nobody knows what is on the disk.
//     Opening it again copies everything that can be read.
//
// Each of these looks superfluous, and every test on a real machine passes without it. In the simulator the test fails:
// remove one and run it.
package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"

	"github.com/windtunnel/windtunnel/core"
)

const (
	fileName   = "journal"
	newName    = "journal.new"
	headerSize = 8       // the length of the record, and the checksum of length and record
	maxRecord  = 1 << 20 // so that a damaged length cannot make Open allocate gigabytes
)

// Journal is a list of records in a file. One task uses it at a time.
type Journal struct {
	file core.File
	end  int64
	err  error // the first failure
}

// Open returns the journal on a disk and the records that it holds: all that were synced, and then perhaps some of
// those that were only appended, in order and without a gap.
func Open(disk core.Disk) (*Journal, [][]byte, error) {
	records, err := read(disk)
	if err != nil {
		return nil, nil, err
	}
	file, err := disk.Create(newName)
	if err != nil {
		return nil, nil, err
	}
	j := &Journal{file: file}
	for _, record := range records {
		err = errors.Join(err, j.Append(record))
	}
	if err == nil {
		err = j.Sync()
	}
	if err == nil {
		err = disk.Rename(newName, fileName)
	}
	if err == nil {
		err = disk.Sync()
	}
	if err != nil {
		return nil, nil, errors.Join(err, file.Close())
	}
	return j, records, nil
}

// read returns the records before the first one that is not whole.
func read(disk core.Disk) (records [][]byte, err error) {
	file, err := disk.Open(fileName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	for at := int64(0); ; {
		record, err := readRecord(file, at)
		if errors.Is(err, io.EOF) {
			return records, nil
		}
		if err != nil {
			return nil, err
		}
		records = append(records, record)
		at += headerSize + int64(len(record))
	}
}

// readRecord reads the record at an offset. It returns io.EOF if there is no whole one.
func readRecord(file core.File, at int64) ([]byte, error) {
	header := make([]byte, headerSize)
	if _, err := file.ReadAt(header, at); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(header)
	if length > maxRecord {
		return nil, io.EOF
	}
	record := make([]byte, length)
	if _, err := file.ReadAt(record, at+headerSize); err != nil {
		return nil, err
	}
	if binary.BigEndian.Uint32(header[4:]) != checksum(header[:4], record) {
		return nil, io.EOF
	}
	return record, nil
}

func checksum(length, record []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(length), crc32.IEEETable, record)
}

// Append adds a record. It survives a crash only after Sync.
func (j *Journal) Append(record []byte) error {
	if j.err != nil {
		return j.err
	}
	if len(record) > maxRecord {
		return fmt.Errorf("journal: a record has %d bytes, at most %d are allowed", len(record), maxRecord)
	}
	entry := binary.BigEndian.AppendUint32(nil, uint32(len(record)))
	entry = binary.BigEndian.AppendUint32(entry, checksum(entry, record))
	entry = append(entry, record...)
	_, j.err = j.file.WriteAt(entry, j.end)
	if j.err == nil {
		j.end += int64(len(entry))
	}
	return j.err
}

// Sync makes all records survive a crash.
func (j *Journal) Sync() error {
	if j.err == nil {
		j.err = j.file.Sync()
	}
	return j.err
}

// Close closes the file. It does not sync.
func (j *Journal) Close() error { return j.file.Close() }
