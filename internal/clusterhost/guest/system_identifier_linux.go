package guest

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
)

// systemIdentifier is that of every PostgreSQL. initdb takes one from the real clock, and a primary sends it to its
// standbys, so a run would differ from one machine to the next.
const systemIdentifier = 7_600_000_000_000_000_000

// setSystemIdentifier replaces the identifier in the files that initdb has written: at the beginning of the control
// file, and in the header of each segment of the WAL.
func setSystemIdentifier(data string) error {
	err := editFile(filepath.Join(data, "global", "pg_control"), func(content []byte) error {
		table := crc32.MakeTable(crc32.Castagnoli)
		for end := 8; end+4 <= len(content); end += 4 { // The place of the checksum depends on the version.
			if binary.NativeEndian.Uint32(content[end:]) == crc32.Checksum(content[:end], table) {
				binary.NativeEndian.PutUint64(content, systemIdentifier)
				binary.NativeEndian.PutUint32(content[end:], crc32.Checksum(content[:end], table))
				return nil
			}
		}
		return errors.New("the pg_control that initdb has written has an unknown format")
	})
	segments, _ := filepath.Glob(filepath.Join(data, "pg_wal", "0*")) // The pattern is valid.
	for _, segment := range segments {
		err = errors.Join(err, editFile(segment, func(content []byte) error {
			const offset = 24 // It follows the header that every page has.
			if len(content) >= offset+8 {
				binary.NativeEndian.PutUint64(content[offset:], systemIdentifier)
			}
			return nil
		}))
	}
	return err
}

func editFile(path string, edit func(content []byte) error) error {
	content, err := os.ReadFile(path)
	if err == nil {
		err = edit(content)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o600)
}
