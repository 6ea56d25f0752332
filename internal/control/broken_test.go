package control

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWhatATestPrintsAboutItsFailureIsReadBack(t *testing.T) {
	first := Broken{Name: `"a"`, Message: "two\nlines", At: time.Second}
	output := "    a_test.go:7: " + first.String() + "\n" + Broken{Name: "b"}.String() + "\n"
	at, rest := CutFailed(Failed(2*time.Second) + output + Failed(time.Minute))
	require.Equal(t, 2*time.Second, at)
	require.Equal(t, output, rest)
	got, ok := FirstBroken(output)
	require.True(t, ok)
	require.Equal(t, first, got)
	_, ok = FirstBroken(`"a" at 1: "b"`)
	require.False(t, ok)
}
