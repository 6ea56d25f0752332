package raftstore

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/windtunnel/windtunnel/core"
)

// headerSize is the size of a record's length, and of the checksum of its length and its content.
const headerSize = 8

// recordFile is a file of records that is open for appending.
type recordFile struct {
	core.File
	end int64
}

// append adds a record. It survives a crash only after Sync.
func (f *recordFile) append(m proto.Message) error {
	content, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return err
	}
	record := binary.BigEndian.AppendUint32(nil, uint32(len(content)))
	record = binary.BigEndian.AppendUint32(record, checksum(record, content))
	n, err := f.WriteAt(append(record, content...), f.end)
	f.end += int64(n)
	return err
}

func checksum(length, content []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(length), crc32.IEEETable, content)
}

// replaceFile atomically replaces a file with a new file that has a single record, and returns the new file open.
func replaceFile(disk core.Disk, name string, m proto.Message) (*recordFile, error) {
	created, err := disk.Create(name + ".new")
	if err != nil {
		return nil, err
	}
	file := &recordFile{File: created}
	err = file.append(m)
	if err == nil {
		err = file.Sync()
	}
	if err == nil {
		err = disk.Rename(name+".new", name)
	}
	if err == nil {
		err = disk.Sync()
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// readRecords returns the contents of a file's records, up to the first one that a crash has torn.
func readRecords(disk core.Disk, name string) (records [][]byte, err error) {
	file, err := disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	data := make([]byte, size)
	if _, err := io.ReadFull(io.NewSectionReader(file, 0, size), data); err != nil {
		return nil, err
	}
	for len(data) >= headerSize {
		end := headerSize + int64(binary.BigEndian.Uint32(data))
		if end > int64(len(data)) || binary.BigEndian.Uint32(data[4:]) != checksum(data[:4], data[headerSize:end]) {
			break
		}
		records, data = append(records, data[headerSize:end]), data[end:]
	}
	return records, nil
}
