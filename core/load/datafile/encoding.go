package datafile

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"

	"github.com/windtunnel/windtunnel/internal/base/textfile"
)

// decode returns the text of a file, without a byte order mark. name is the name of its encoding, and may be empty.
func decode(data []byte, name string) (string, error) {
	for _, other := range []struct{ start, what string }{
		{"PK\x03\x04", "a spreadsheet or archive"}, {"\xd0\xcf\x11\xe0", "an old spreadsheet"},
		{"\x1f\x8b", "compressed"}, {"SQLite format 3", "a database"}, {"%PDF", "a PDF"},
	} {
		if bytes.HasPrefix(data, []byte(other.start)) {
			return "", errorAt(0, "it is %s: must be CSV or JSON: in a spreadsheet, save it as \"CSV UTF-8\"",
				other.what)
		}
	}
	named, err := htmlindex.Get(strings.TrimSpace(name))
	if err != nil && name != "" {
		return "", errorAt(0, "encoding %q: must be a name like utf-8, windows-1252, shift_jis or gb18030", name)
	}
	if data, err = textfile.Decode(data, named); err != nil {
		return "", errorAt(0, "it cannot be decoded: %v", err)
	}
	text := string(data)
	if !utf8.ValidString(text) {
		return "", notUTF8(text)
	}
	if zero := strings.IndexByte(text, 0); zero >= 0 {
		return "", errorAt(lineAt(text, zero), "it has a zero byte: must be text")
	}
	return text, nil
}

// notUTF8 returns an error about the first characters that are not UTF-8. It does not guess their encoding: with a
// wrong guess, requests would have garbled names without anybody noticing.
func notUTF8(text string) error {
	at := 0
	for at < len(text) {
		r, size := utf8.DecodeRuneInString(text[at:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		at += size
	}
	from := max(0, at-10)
	from += max(0, strings.LastIndexAny(text[from:at], "\r\n,;\t")+1)
	return errorAt(lineAt(text, at), "%q is not UTF-8: save the file as \"CSV UTF-8\", or name its encoding, "+
		"such as windows-1252", text[from:min(len(text), at+1)])
}

// lineAt returns the line of a position, counted from 1.
func lineAt(text string, at int) int {
	before := text[:at]
	if lines := strings.Count(before, "\n"); lines > 0 {
		return lines + 1
	}
	return strings.Count(before, "\r") + 1
}
