// Package journal is a file of lines that survives power cuts.
package journal

import (
	"bytes"
	"os"
	"sync"
)

// Journal is an open file.
type Journal struct {
	mu    sync.Mutex
	file  *os.File
	lines int
}

// Open opens a journal, and repairs it.
func Open(name string) (*Journal, error) {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(name)
	j := &Journal{file: file, lines: bytes.Count(text, []byte("\n"))}
	if err == nil && len(text) > 0 {
		err = j.recoverTail(text)
	}
	return j, err
}

// recoverTail removes what follows the last whole line.
func (j *Journal) recoverTail(text []byte) error {
	return j.file.Truncate(int64(bytes.LastIndexByte(text, '\n') + 1))
}

// Append adds a line.
func (j *Journal) Append(line string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if _, err := j.file.WriteString(line + "\n"); err != nil {
		return err
	}
	j.lines++
	return j.file.Sync()
}

// Len returns the number of lines.
func (j *Journal) Len() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.lines
}
