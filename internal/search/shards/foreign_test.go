package shards

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The user's own file has the name of a file that windtunnel writes to its output folder, such as the HTML report
// (pageFile). Beginning a shard, merging shards and checking coverage must then fail, and leave the file unchanged.
func TestAFileOfTheUserInTheFolderIsNotReplaced(t *testing.T) {
	begin := func(folder string) error {
		_, err := Begin(folder, Search{}, Shard{})
		return err
	}
	merge := func(folder string) error {
		merged, err := Merge{Out: folder}.Read()
		if err != nil {
			return err
		}
		return Merge{Out: folder}.Write(merged)
	}
	for _, c := range []struct {
		name string
		use  func(folder string) error
	}{
		{pageFile, begin}, {pageFile, merge}, {"corpus.json", merge}, {"places.json", merge},
		{profileFile, CheckCoverage},
	} {
		path := filepath.Join(t.TempDir(), c.name)
		require.NoError(t, os.WriteFile(path, []byte(`{"of": "the user"}`), 0o600))
		require.ErrorContains(t, c.use(filepath.Dir(path)), path)
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.JSONEq(t, `{"of": "the user"}`, string(text))
	}
}
