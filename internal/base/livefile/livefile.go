// Package livefile reads files with which an operator reconfigures a running process.
//
//	list, err := livefile.Read(path, parse)    fails if the file is invalid
//	go list.Follow(ctx, log, "the list of ...") reads the file again when it changes
//	list.Value()                               the last valid content
//
//simvet:outside it reads files
package livefile

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync/atomic"
	"time"
)

const (
	maxSize = 1 << 20 // bytes
	// interval is how often a file is read again. A change takes effect when two readings in a row agree: an editor may
	// empty a file before it writes the new text, and that empty content must not be applied.
	interval = 5 * time.Second
)

// File is a file that may change. Any goroutine may call Value.
type File[T any] struct {
	path  string
	parse func([]byte) (T, error)
	value atomic.Pointer[T]

	// Only the goroutine that calls Refresh uses these.
	last    []byte // what the file had at the last reading
	applied []byte // the content from which value was parsed
	problem string // the latest problem that was logged, or empty
}

// Read reads a file. The errors of parse must name the file.
func Read[T any](path string, parse func([]byte) (T, error)) (*File[T], error) {
	f := &File[T]{path: path, parse: parse}
	text, err := f.read()
	if err != nil {
		return nil, err
	}
	f.last = text
	return f, f.apply(text)
}

// Value returns the last valid content of the file, parsed.
func (f *File[T]) Value() T { return *f.value.Load() }

func (f *File[T]) read() ([]byte, error) {
	file, err := os.Open(f.path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxSize+1))
	if err == nil && len(text) > maxSize {
		err = fmt.Errorf("%s: must have at most %d bytes", f.path, maxSize)
	}
	return text, err
}

// apply parses a text and replaces the value. After an error, the value stays as it was.
func (f *File[T]) apply(text []byte) error {
	value, err := f.parse(text)
	if err != nil {
		return err
	}
	f.applied = text
	f.value.Store(&value)
	return nil
}

// Refresh reads the file again. It logs each change, and each new problem once. what names the file: "the policy".
func (f *File[T]) Refresh(log *slog.Logger, what string) {
	text, err := f.read()
	if err == nil {
		same := bytes.Equal(text, f.last)
		f.last = text
		switch {
		case !same:
			return // The file may be half written: wait for a second reading that agrees.
		case !bytes.Equal(text, f.applied):
			if err = f.apply(text); err == nil {
				log.Info(what + " has changed")
			}
		}
	}
	problem := ""
	if err != nil {
		problem = err.Error()
	}
	if problem != "" && problem != f.problem {
		log.Warn(what+" stays as it was", "error", problem)
	}
	f.problem = problem
}

// Follow refreshes the file until ctx ends.
func (f *File[T]) Follow(ctx context.Context, log *slog.Logger, what string) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			f.Refresh(log, what)
		}
	}
}
