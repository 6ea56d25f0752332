package logstore_test

import (
	"runtime"
	"testing"
)

// syncableFolder returns a new folder, or skips the test on a system that cannot sync one.
func syncableFolder(t *testing.T) string {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("the store syncs its folder, which needs Unix")
	}
	return t.TempDir()
}
