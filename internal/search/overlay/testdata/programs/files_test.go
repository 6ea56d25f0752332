package programs

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// requireAge fails the test if a file was not changed at about the time.
func requireAge(t *testing.T, name string, age time.Duration) {
	t.Helper()
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	if got := time.Since(info.ModTime()); got < age-time.Second || got > age+time.Minute {
		t.Errorf("%s is %v old, want %v", name, got, age)
	}
}

func TestFileTimes(t *testing.T) {
	folder := t.TempDir()
	first, second := filepath.Join(folder, "first"), filepath.Join(folder, "second")
	if err := os.WriteFile(first, []byte("1"), 0o600); err != nil {
		t.Fatal(err)
	}
	requireAge(t, first, 0)
	pause := 2 * time.Hour
	time.Sleep(pause)
	requireAge(t, first, pause)
	log, err := os.OpenFile(second, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	for range 3 {
		log.WriteString("line\n")
		before, _ := log.Stat()
		time.Sleep(pause)
		log.WriteString("line\n")
		if after, _ := log.Stat(); !after.ModTime().After(before.ModTime()) {
			t.Errorf("%v, and later %v", before.ModTime(), after.ModTime())
		}
	}
	requireAge(t, second, 0)
	os.Rename(second, first)
	requireAge(t, first, 0)
	for _, set := range []time.Time{time.Now().Add(-48 * time.Hour), time.Now().Add(time.Hour), time.Unix(1e9, 0)} {
		if err := os.Chtimes(first, set, set); err != nil {
			t.Fatal(err)
		}
		if info, _ := os.Stat(first); !info.ModTime().Equal(set) {
			t.Errorf("%v, want %v", info.ModTime(), set)
		}
	}
	log.WriteString("line\n")
	requireAge(t, first, 0)
	if err := os.Mkdir(filepath.Join(folder, "sub"), 0o700); err != nil {
		t.Fatal(err)
	}
	requireAge(t, filepath.Join(folder, "sub"), 0)
	if info, err := os.Stat("go.mod"); err != nil || time.Since(info.ModTime()) < 0 {
		t.Error("an old file is from the future", err)
	}
}
