package jobfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The file has every key of the released version.
func TestJobFileOfTheReleasedVersionIsRead(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("../../../testdata/released", "4fca5a1c", "job.yaml"))
	require.NoError(t, err)
	job, err := Parse(pathBesideExampleFiles(t), text)
	require.NoError(t, err)
	require.Len(t, job.Spec.Workflows, 7)
}
