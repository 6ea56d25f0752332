// Package files has races for files. The tests TestFixed... are their corrected forms.
package files

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

func readWhileSaving(t *testing.T, save func(path string, data []byte)) {
	path := filepath.Join(t.TempDir(), "settings.json")
	save(path, []byte(`{"level":1}`))
	saved := make(chan bool)
	go func() {
		defer close(saved)
		save(path, []byte(`{"level":2}`))
	}()
	data, _ := os.ReadFile(path)
	<-saved
	if !json.Valid(data) {
		t.Fatalf("the settings are %q", data)
	}
}

func TestHalfWritten(t *testing.T) {
	readWhileSaving(t, func(path string, data []byte) {
		os.WriteFile(path, data, 0o600)
	})
}

func TestFixedByRenaming(t *testing.T) {
	readWhileSaving(t, func(path string, data []byte) {
		os.WriteFile(path+".new", data, 0o600)
		os.Rename(path+".new", path)
	})
}

func saveInBackground(folder string) chan bool {
	for _, name := range []string{"c", "a", "d", "b"} {
		os.Mkdir(filepath.Join(folder, name), 0o700)
	}
	saved := make(chan bool)
	go func() {
		defer close(saved)
		os.WriteFile(filepath.Join(folder, "b", "state"), nil, 0o600)
	}()
	return saved
}

func TestWritesDuringCleanup(t *testing.T) { saveInBackground(t.TempDir()) }

func TestFixedByWaiting(t *testing.T) { <-saveInBackground(t.TempDir()) }

func TestWritesDuringRemoveAll(t *testing.T) {
	folder := t.TempDir()
	saved := saveInBackground(folder)
	err := os.RemoveAll(folder)
	<-saved
	if err != nil {
		t.Fatal("the folder is still there")
	}
}
