package writes

import (
	"os"
	"path/filepath"
	"testing"
)

// It fails if it finds the folder of an earlier run.
func TestLeavesAFolder(t *testing.T) {
	folder, _ := filepath.Abs("left")
	for _, path := range []string{filepath.Join(t.TempDir(), "own"), folder, "../writes/left/inner"} {
		if err := os.Mkdir(path, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

// So does this one, whose names are not relative to its working directory.
func TestLeavesAFolderBelowARoot(t *testing.T) {
	root, err := os.OpenRoot(".")
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	t.Chdir(t.TempDir())
	if err := root.Mkdir("left", 0o755); err != nil {
		t.Fatal(err)
	}
}
