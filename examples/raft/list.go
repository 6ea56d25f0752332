package main

import (
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// list is the state machine that all servers have: the entries, each followed by a newline.
type list struct {
	mu   sync.Mutex // guards text: raft writes it while handlers read it
	text []byte
}

func (l *list) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return string(l.text)
}

func (l *list) Apply(entry *raft.Log) any {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(append(l.text, entry.Data...), '\n')
	return nil
}

func (l *list) Snapshot() (raft.FSMSnapshot, error) { return snapshot(l.String()), nil }

func (l *list) Restore(from io.ReadCloser) error {
	text, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = text
	return nil
}

// snapshot is the text of a list.
type snapshot string

func (s snapshot) Persist(to raft.SnapshotSink) error {
	if _, err := io.WriteString(to, string(s)); err != nil {
		return err // raft cancels the snapshot
	}
	return to.Close()
}

func (snapshot) Release() {}
