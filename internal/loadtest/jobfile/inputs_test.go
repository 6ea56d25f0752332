package jobfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// sharingSteps returns a job file in which 64 workflows share 256 steps with the same keys under http.
func sharingSteps(anchors, http string) string {
	var text strings.Builder
	text.WriteString(anchors + "\nname: a\ntarget: http://127.0.0.1:1\nx-steps: &steps\n")
	for i := range 256 {
		fmt.Fprintf(&text, "  - {name: s%d, http: {%s}}\n", i, http)
	}
	text.WriteString("workflows:\n")
	for i := range 64 {
		fmt.Fprintf(&text, "  - {name: w%d, rate: 1/s, duration: 1s, steps: *steps}\n", i)
	}
	return text.String()
}

func TestAJobIsRefusedBeforeAllItsCopiesAreMade(t *testing.T) {
	need.Long(t)
	folder, large := t.TempDir(), strings.Repeat("a", 500_000)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "large"), []byte(large), 0o600))
	for text, want := range map[string]string{
		sharingSteps("x-a: &a "+large, "body: *a"):                                  "with a copy for each alias",
		sharingSteps("x-a: &a ["+strings.Repeat("1,", 50_000)+"]", "form: {a: *a}"): "with a copy for each alias",
		sharingSteps("", "body_file: large"):                                        "a copy of a file",
		sharingSteps("", "ca: large"):                                               "a copy of a file",
	} {
		_, err := Parse(filepath.Join(folder, "job.yaml"), []byte(text))
		require.ErrorContains(t, err, want)
		require.ErrorContains(t, err, "workflows[0].steps[")
	}
}

func TestAnErrorDoesNotRepeatAVeryLongText(t *testing.T) {
	long := strings.Repeat("x", 100_000)
	for text, want := range map[string]string{
		"? " + long + "\n: 1":                   "unknown key: must be one of",
		"workflows: [{rate: " + long + "}]":     "workflows[0].rate: ",
		"workflows: [{duration: " + long + "}]": "workflows[0].duration: ",
	} {
		_, err := Parse("job.yaml", []byte(text))
		require.ErrorContains(t, err, want)
		require.Less(t, len(err.Error()), 1500)
	}
}
