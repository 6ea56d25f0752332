package shards

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// The folder of --out may contain the user's own files. These checks keep a search from overwriting them.

func errForeign(path string) error {
	return fmt.Errorf("%s would be replaced, and windtunnel has not written it: move it, or choose another --out", path)
}

// checkNoForeignReport returns an error if a folder has a report.html that no search or merge has written.
func checkNoForeignReport(folder string) error {
	const maxHead, title = 4096, "· windtunnel</title>"
	path := filepath.Join(folder, pageFile)
	if _, err := os.Lstat(path); err != nil {
		return nil // There is nothing to lose.
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if head, _ := io.ReadAll(io.LimitReader(file, maxHead)); !bytes.Contains(head, []byte(title)) {
		return errForeign(path)
	}
	return nil
}

// CheckCoverage returns an error if a search with coverage would replace a coverage profile that may be the user's own.
// A profile does not show who has written it, so it counts as the user's unless a search or a merge has used its folder
// before.
func CheckCoverage(folder string) error {
	exists := func(names ...string) bool {
		_, err := os.Lstat(filepath.Join(folder, filepath.Join(names...)))
		return err == nil
	}
	if folder != "" && exists(profileFile) && !IsShardFolder(folder) && !exists(recordFolder, mergedFile) {
		return errForeign(filepath.Join(folder, profileFile))
	}
	return nil
}
