package datafile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/windtunnel/windtunnel/core/load/rows"
)

// MaxFile is the maximum size of a data file, in bytes.
const MaxFile = 32 << 20

// File is the content of a data file.
type File struct {
	Columns []string
	Rows    [][]string // each has a value for every column
	// HasTitles reports that the first row was read as the names of the columns.
	HasTitles bool
	JSON      []string // columns of a JSON file with only non-string values, such as numbers or objects
}

// Options give what cannot be detected from a file's content. The zero value suits most files.
type Options struct {
	Columns   []string // names of the columns, for a file without a title row
	Encoding  string   // such as "windows-1252"; by default UTF-8, or UTF-16 with a byte order mark
	Separator rune     // by default, the separator that gives all rows the same number of values
	// KeepCommas leaves a decimal comma as it is. By default, 12,50 becomes 12.50 in a file that is separated by
	// semicolons.
	KeepCommas bool
	// Warn is called for a row that is read as data, but looks like something else. It may be nil.
	Warn func(*Error)
}

// Error is why a file cannot be read.
type Error struct {
	Line int // 0 if the whole file is meant
	Text string

	tooLarge bool
}

// ErrTooLarge matches the errors of Read and Parse for a file with too many bytes or rows. Use Index for such a file.
var ErrTooLarge = errors.New("too large to be sent with a job")

// Is makes errors.Is match ErrTooLarge.
func (e *Error) Is(kind error) bool { return kind == ErrTooLarge && e.tooLarge }

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Text
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

func errorAt(line int, format string, args ...any) error {
	return &Error{Line: line, Text: fmt.Sprintf(format, args...)}
}

// Read reads a data file. The error does not contain its path.
func Read(path string, options Options) (*File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, withoutPath(err)
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.Size() > MaxFile {
		return nil, tooLarge(info.Size())
	}
	data, err := io.ReadAll(io.LimitReader(file, MaxFile+1)) // a pipe or device has no size
	if err != nil {
		return nil, err
	}
	return Parse(data, options)
}

func tooLarge(size int64) error {
	return &Error{tooLarge: true, Text: fmt.Sprintf("%d MiB: must be at most %d MiB: split it, or leave out columns",
		(size+1<<20-1)>>20, MaxFile>>20)}
}

// Parse parses the content of a data file.
func Parse(data []byte, options Options) (*File, error) {
	if len(data) > MaxFile {
		return nil, tooLarge(int64(len(data)))
	}
	text, err := decode(data, options.Encoding)
	if err != nil {
		return nil, err
	}
	start := strings.TrimLeft(text, " \t\r\n")
	var file *File
	switch {
	case start == "":
		return nil, errorAt(0, "it is empty: must have a row with the names of the columns, and rows below it")
	case start[0] == '{', start[0] == '[' && strings.HasPrefix(strings.TrimLeft(start[1:], " \t\r\n"), "{"):
		file, err = parseJSON(text)
	default:
		file, err = parseCSV(text, options)
	}
	if err != nil {
		return nil, err
	}
	return file, file.check()
}

// check refuses files that no job can use, before anything else is done with their rows.
func (f *File) check() error {
	if len(f.Rows) == 0 {
		return errorAt(0, "it has no rows below the names of its columns")
	}
	if len(f.Rows) > rows.MaxRows {
		return &Error{tooLarge: true, Text: fmt.Sprintf("%d rows: must be at most %d", len(f.Rows), rows.MaxRows)}
	}
	names := rows.Table{Columns: f.Columns, Count: 1}
	if err := names.Validate(); err != nil {
		return errorAt(0, "%v", err)
	}
	return nil
}
