// Package textfile decodes the files that users save: job files, data files and recordings.
//
// Windows saves text in UTF-16, or puts a byte order mark before UTF-8. YAML 1.2 also allows UTF-16 without a mark
// (section 5.2), which is recognized by a zero in the first or second byte. Invalid UTF-8 is left as it is, so that the
// caller can name its line.
package textfile

import (
	"bytes"
	"cmp"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns a file in UTF-8, without a byte order mark. named is the encoding that the user has specified, or nil.
// A byte order mark takes precedence over it.
func Decode(data []byte, named encoding.Encoding) ([]byte, error) {
	unmarked := map[int]encoding.Encoding{
		0: unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
		1: unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
	}[bytes.IndexByte(data, 0)]
	text, _, err := transform.Bytes(unicode.BOMOverride(cmp.Or(named, unmarked, encoding.Nop).NewDecoder()), data)
	return text, err
}
