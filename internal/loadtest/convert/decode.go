package convert

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/internal/base/textfile"
)

// decode returns a file's content in UTF-8, without a byte order mark, and with \n at the ends of lines. It also
// accepts UTF-16, in which some Windows programs save text.
func decode(data []byte) ([]byte, error) {
	text, err := textfile.Decode(data, nil)
	if err == nil && !utf8.Valid(text) {
		err = fmt.Errorf("not a text in UTF-8 or UTF-16: save the file as UTF-8")
	}
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(text, []byte("\r"), []byte("\n")), err
}

// maxFile is the maximum size of an input file in bytes. It is large because recordings of HTTP traffic also contain
// the responses.
const maxFile = 256 << 20

// Read returns the content of a file, or of the standard input for "-".
func Read(path string, stdin io.Reader) ([]byte, error) {
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		stdin = file
	}
	data, err := io.ReadAll(io.LimitReader(stdin, maxFile+1))
	if err == nil && len(data) > maxFile {
		err = fmt.Errorf("%s: longer than %d MiB", path, maxFile>>20)
	}
	return data, err
}
