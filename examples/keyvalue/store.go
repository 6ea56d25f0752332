package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/windtunnel/windtunnel/sim/assert"
)

// entry is a value of a key. Of two entries, the one with the higher version is newer. Concurrent writes may get the
// same version, even at one server: then the greater value counts as newer.
type entry struct {
	Key     string `json:"key"`
	Value   string `json:"value"`
	Version uint64 `json:"version"` // 0 if the key has no value
}

func (e entry) newer(than entry) bool {
	return e.Version > than.Version || e.Version == than.Version && e.Value > than.Value
}

// store has the values of one server. Each change is a line of its file.
type store struct {
	mu     sync.Mutex
	file   *os.File
	latest map[string]entry
	failed error // set after a failed sync: the content of the file is unknown from then on
}

// openStore reads the file in a folder. After a power failure the last line may be missing or incomplete, which is safe
// because that write was never acknowledged.
func openStore(folder string) (*store, error) {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(filepath.Join(folder, "values"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	s := &store{file: file, latest: map[string]entry{}}
	end, lines := int64(0), bufio.NewReader(file)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		var e entry
		if err != nil || json.Unmarshal(line, &e) != nil {
			break
		}
		assert.Always(e.newer(s.latest[e.Key]), "the file has the values of a key in their order")
		s.latest[e.Key] = e
		end += int64(len(line))
	}
	if err := file.Truncate(end); err != nil {
		return nil, err
	}
	if _, err := file.Seek(end, io.SeekStart); err != nil {
		return nil, err
	}
	return s, file.Sync()
}

func (s *store) get(key string) entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.latest[key]
}

// put stores an entry, unless a newer entry exists. Once it returns, the entry survives a loss of power.
func (s *store) put(e entry) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	assert.Sometimes(e.Version == s.latest[e.Key].Version && e != s.latest[e.Key], "two writes have one version")
	if s.failed != nil || !e.newer(s.latest[e.Key]) {
		return s.failed
	}
	line, err := json.Marshal(e)
	if err != nil {
		return err
	}
	_, s.failed = s.file.Write(append(line, '\n'))
	if s.failed == nil {
		s.failed = s.file.Sync()
	}
	if s.failed == nil {
		s.latest[e.Key] = e
	}
	return s.failed
}
