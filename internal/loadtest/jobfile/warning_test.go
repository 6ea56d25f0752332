package jobfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestADataFileWithUnitsBelowItsHeaderGivesAWarning(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "parts.csv"), []byte("weight\nkg\n1\n2\n"), 0o600))
	job, err := Parse(filepath.Join(folder, "job.yaml"), []byte(`
name: a
target: builtin
workflows: [{name: a, rate: 1/s, duration: 1s, data: {file: parts.csv}, http: {url: "/${weight}"}}]`))
	require.NoError(t, err)
	require.Len(t, job.Warnings, 1)
	require.Contains(t, job.Warnings[0], "parts.csv: line 2: this row is sent as data")
}
