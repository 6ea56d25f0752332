package workspace

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel"
)

// checkSource returns an error unless a folder has the same source of the driver that this command has embedded. The
// driver is the test program that windtunnel races builds to send a journey's requests.
func checkSource(folder string) error {
	changed, err := changedFile(windtunnel.DriverSource(), os.DirFS(folder))
	if err != nil || changed == "" {
		return err
	}
	return fmt.Errorf("%s in %s has changed since this command was built, so the driver would be of another version: "+
		"run go install ./cmd/windtunnel there", changed, folder)
}

// changedFile returns a file that was edited, removed or added in the packages of built, or "". Tests do not count.
func changedFile(built, now fs.FS) (string, error) {
	names, folders := map[string]bool{}, map[string]bool{}
	err := fs.WalkDir(built, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		names[name] = true
		if path.Ext(name) == ".go" {
			folders[path.Dir(name)] = true
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	for folder := range folders {
		present, err := fs.Glob(now, folder+"/[^._]*.go") // The go command ignores names that begin with . or _.
		if err != nil {
			return "", err
		}
		for _, name := range present {
			names[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if !strings.HasSuffix(name, "_test.go") && !haveSameFile(built, now, name) {
			return name, nil
		}
	}
	return "", nil
}

func haveSameFile(a, b fs.FS, name string) bool {
	inA, errA := fs.ReadFile(a, name)
	inB, errB := fs.ReadFile(b, name)
	return errA == nil && errB == nil && bytes.Equal(inA, inB)
}
