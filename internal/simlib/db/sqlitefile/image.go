// Package sqlitefile reads and replaces the content of an SQLite database, given the bytes of its files.
//
// A driver of SQLite would become a dependency of every user, and override the version that they test. So this package
// follows https://sqlite.org/fileformat2.html and https://sqlite.org/walformat.html, and its tests compare it with the
// program sqlite3. It takes no locks: the programs that use the files must stand still. Damaged files give an error.
//
//simvet:outside it serves the host of a cluster
package sqlitefile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/bits"
	"slices"
)

// Files has the content of the database file, and of its journal, log and index. A missing file is empty.
type Files struct{ Main, Journal, Log, LogIndex []byte }

// The suffixes that SQLite adds to the database's name for its journal, its log and the index of the log.
const JournalSuffix, LogSuffix, LogIndexSuffix = "-journal", "-wal", "-shm"

// Magic begins each database file that is not encrypted.
const Magic = "SQLite format 3\x00"

// The errors of a file that cannot be read.
var (
	ErrNoDatabase = errors.New("it is encrypted, or no database of SQLite")
	errDamaged    = errors.New("it is damaged")
)

// The offsets of fields in the header of a database.
const (
	pageSizeField, versionsField, reservedField            = 16, 18, 20
	changesField, pagesField, schemaCookieField            = 24, 28, 40
	autoVacuumField, encodingField, incrementalVacuumField = 52, 56, 64
	validForField, headerSize, minUsable, maxSize          = 92, 100, 480, 1 << 16
)

var be = binary.BigEndian

// Image is a database file with all that is committed, and nothing else. It is empty before the first write.
type Image []byte

func (m Image) field(offset int) uint32           { return be.Uint32(m[offset:]) }
func (m Image) setField(offset int, value uint32) { be.PutUint32(m[offset:], value) }

func (m Image) pageSize() int {
	if size := int(be.Uint16(m[pageSizeField:])); size != 1 {
		return size
	}
	return maxSize
}

// usableSize returns the size of a page without the bytes that are reserved at its end.
func (m Image) usableSize() int { return m.pageSize() - int(m[reservedField]) }

func (m Image) check() error {
	switch {
	case len(m) == 0:
		return nil
	case len(m) < headerSize || !bytes.HasPrefix(m, []byte(Magic)):
		return ErrNoDatabase
	case bits.OnesCount(uint(m.pageSize())) != 1 || m.usableSize() < minUsable || len(m)%m.pageSize() != 0:
		return errDamaged
	}
	return nil
}

// withPage returns the image with a page replaced, or added. It ignores a page beyond a limit in bytes.
func (m Image) withPage(number uint32, page []byte, limit int) Image {
	end := int(number) * len(page)
	if number == 0 || end > limit {
		return m
	}
	m = append(m, make([]byte, max(0, end-len(m)))...)
	copy(m[end-len(page):], page)
	return m
}

// Committed returns what a new connection would see.
func (f Files) Committed() (Image, error) {
	m := Image(bytes.Clone(f.Main)).rolledBack(f.Journal)
	if err := m.check(); err != nil || len(m) == 0 {
		return nil, err
	}
	m = m.withLog(f.Log)
	return m, m.check()
}

const journalMagic = "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"

// rolledBack undoes the transaction of a rollback journal, which is open or was interrupted.
func (m Image) rolledBack(journal []byte) Image {
	const headerSize, checksumStep = 28, 200
	if len(journal) < headerSize || !bytes.HasPrefix(journal, []byte(journalMagic)) {
		return m
	}
	pages, sector, size := int(be.Uint32(journal[16:])), int(be.Uint32(journal[20:])), int(be.Uint32(journal[24:]))
	if sector < headerSize || size < minUsable || size > maxSize {
		return m
	}
	m, limit := m[:min(len(m), pages*size)], min(pages*size, len(m)+len(journal))
	for at := 0; at+sector <= len(journal) && bytes.HasPrefix(journal[at:], []byte(journalMagic)); {
		records, nonce := be.Uint32(journal[at+8:]), be.Uint32(journal[at+12:])
		for at += sector; records > 0 && at+size+8 <= len(journal); at, records = at+size+8, records-1 {
			page, sum := journal[at+4:][:size], nonce
			for i := size - checksumStep; i > 0; i -= checksumStep {
				sum += uint32(page[i])
			}
			if sum != be.Uint32(journal[at+4+size:]) {
				return m
			}
			m = m.withPage(be.Uint32(journal[at:]), page, limit)
		}
		at = (at + sector - 1) / sector * sector
	}
	return m
}

// The layout of a write-ahead log. The last bit of its magic number says that checksums are big-endian.
const logMagic, logVersion, logHeaderSize, frameHeaderSize = 0x377f0683, 3007000, 32, 24

// logSum is the running checksum of a write-ahead log.
type logSum struct {
	order binary.ByteOrder
	a, b  uint32
}

func (s *logSum) add(parts ...[]byte) (sum []byte) {
	for _, data := range parts {
		for ; len(data) >= 8; data = data[8:] {
			s.a += s.order.Uint32(data) + s.b
			s.b += s.order.Uint32(data[4:]) + s.a
		}
	}
	return be.AppendUint32(be.AppendUint32(nil, s.a), s.b)
}

// withLog applies the frames of a write-ahead log, up to the last commit whose salts and checksums are right.
func (m Image) withLog(log []byte) Image {
	if len(log) < logHeaderSize || be.Uint32(log)|1 != logMagic {
		return m
	}
	sum := logSum{order: [...]binary.ByteOrder{binary.LittleEndian, be}[log[3]&1]}
	if !bytes.Equal(sum.add(log[:24]), log[24:32]) {
		return m
	}
	var pending [][]byte
	size, limit := frameHeaderSize+m.pageSize(), len(m)+len(log)
	for frame := range slices.Chunk(log[logHeaderSize:], size) {
		if len(frame) < size || !bytes.Equal(frame[8:16], log[16:24]) ||
			!bytes.Equal(sum.add(frame[:8], frame[frameHeaderSize:]), frame[16:24]) {
			break
		}
		pending = append(pending, frame)
		if pages := int(be.Uint32(frame[4:])); pages != 0 {
			for _, frame := range pending {
				m = m.withPage(be.Uint32(frame), frame[frameHeaderSize:], limit)
			}
			m, pending = m[:min(len(m), pages*(size-frameHeaderSize))], nil
		}
	}
	return m
}

// Replaced returns the files with the database's content replaced. Connections may stay open, unless they are in a
// transaction or have the locking mode EXCLUSIVE. Each connection drops its cache, as after a transaction of another
// process.
func (f Files) Replaced(content Image) (Files, error) {
	current, err := f.Committed()
	switch {
	case err != nil || len(current)+len(content) == 0:
		return f, err
	case len(current) == 0 || len(content) == 0 || current.pageSize() != content.pageSize():
		return f, errors.New("the file was created anew")
	}
	m := Image(bytes.Clone(content))
	copy(m[versionsField:reservedField], current[versionsField:]) // The versions say whether there is a log.
	m.setField(changesField, current.field(changesField)+1)
	m.setField(validForField, m.field(changesField))
	m.setField(pagesField, uint32(len(m)/m.pageSize()))
	m.setField(schemaCookieField, current.field(schemaCookieField))
	before, errBefore := current.Schema()
	after, errAfter := m.Schema()
	if !slices.Equal(before, after) {
		m.setField(schemaCookieField, m.field(schemaCookieField)+1)
	}
	replaced := Files{Main: m}
	if len(f.LogIndex) > 0 { // A connection that finds the index zeroed rebuilds it from the log.
		replaced.Log, replaced.LogIndex = m.logOfFirstPage(), make([]byte, len(f.LogIndex))
	}
	return replaced, errors.Join(errBefore, errAfter)
}

// logOfFirstPage returns a new write-ahead log that contains only the first page. It makes open connections drop their
// caches, which an empty log might not.
func (m Image) logOfFirstPage() (log []byte) {
	size, sum := m.pageSize(), logSum{order: be}
	for _, field := range []uint32{logMagic, logVersion, uint32(size), 0, m.field(changesField), logMagic} {
		log = be.AppendUint32(log, field)
	}
	log = append(log, sum.add(log)...)
	head := be.AppendUint32(be.AppendUint32(nil, 1), m.field(pagesField))
	return slices.Concat(log, head, log[16:24], sum.add(head, m[:size]), m[:size])
}
