package results

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The results of a job with steps, as its client has written them, and as its gate has kept them.
func TestResultsWithStepsOfTheReleasedVersionAreReadAndWritten(t *testing.T) {
	for _, name := range []string{"results.json", "results/j65dbpvp.json"} {
		path := filepath.Join("../../../testdata/released/dec3f642", name)
		old, err := os.ReadFile(path)
		require.NoError(t, err)
		matches(t, old)
		d, err := Read(path)
		require.NoError(t, err)
		written, err := Encode(d)
		require.NoError(t, err)
		var before, after any
		require.NoError(t, json.Unmarshal(old, &before))
		require.NoError(t, json.Unmarshal(written, &after))
		requireKept(t, name, before, after)
	}
}
