package assertions

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/process/portable"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Log receives what the assertion libraries in one process report. A binary without such libraries has a nil Log.
type Log struct{ files []*reportFile }

// reportFile is the file that one library writes. Libraries cannot share a file, because early releases of the
// Antithesis SDK do not open it for appending.
type reportFile struct {
	*os.File
	library library
	read    int64 // the number of bytes that were read so far
}

// maxReports is the most bytes that one Read accepts from a file.
const maxReports = 16 << 20

// Open returns the log for a process of a binary. Close it.
func (b *Binaries) Open(binary string) (*Log, error) {
	linked, err := b.linked(binary)
	if err != nil || len(linked) == 0 {
		return nil, err
	}
	l := &Log{}
	for _, library := range linked {
		file, err := os.OpenFile(group.TempName("assertions"), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			l.files = append(l.files, &reportFile{File: file, library: library})
		}
		// In the portable mode, for macOS and Windows, a removed file cannot be reached through /proc.
		if err == nil && !portable.On {
			err = os.Remove(file.Name())
		}
		if err != nil {
			l.Close()
			return nil, err
		}
	}
	return l, nil
}

// Env returns the environment variables that tell the libraries in the process where to write.
func (l *Log) Env() []string {
	if l == nil {
		return nil
	}
	var env []string
	for _, file := range l.files {
		env = append(env, file.library.reportEnvVar+"="+file.path())
	}
	return env
}

// path returns the file's path. A path in /proc is padded to a fixed length, so that it takes the same memory in each
// run of a program.
func (f *reportFile) path() string {
	if portable.On {
		return f.Name()
	}
	const length = 20
	name := fmt.Sprintf("%d/fd/%d", os.Getpid(), f.Fd())
	return "/proc/" + strings.Repeat("/", max(0, length-len(name))) + name
}

// Read returns the reports that the process has completed since the last call.
func (l *Log) Read() ([]overlay.Assertion, error) {
	if l == nil {
		return nil, nil
	}
	var reports []overlay.Assertion
	for _, file := range l.files {
		lines, err := file.newLines()
		if err != nil {
			return nil, fmt.Errorf("read the reports of assertions: %w", err)
		}
		for line := range bytes.Lines(lines) {
			if a, ok := file.library.parse(line); ok {
				a.File = filepath.FromSlash(a.File)
				reports = append(reports, a)
			}
		}
	}
	return reports, nil
}

// newLines returns the whole lines that were not read yet.
func (f *reportFile) newLines() ([]byte, error) {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil || size <= f.read {
		return nil, err
	}
	if size-f.read > maxReports {
		return nil, fmt.Errorf("they have %d bytes, must be at most %d: use constant names", size-f.read, maxReports)
	}
	text := make([]byte, size-f.read)
	if _, err := f.ReadAt(text, f.read); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	f.read += int64(len(text))
	return text, nil
}

// Close releases the files.
func (l *Log) Close() {
	if l == nil {
		return
	}
	for _, file := range l.files {
		file.Close()
		if portable.On {
			os.Remove(file.Name())
		}
	}
}
