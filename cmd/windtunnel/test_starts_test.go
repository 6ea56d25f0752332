package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// In testdata/starts, TestStart fails after a race in package initialization. TestDate has a race that it reaches only
// if a certificate, dated by $ISSUED, is valid. $WORKER makes the package start a goroutine in init.
func TestFailuresThatNeedInitializationRacesOrThePresentDateReplay(t *testing.T) {
	find, now := searchIn(t, "testdata/starts"), time.Now().Format(time.RFC3339)
	t.Setenv("ISSUED", now)
	out := find(exitcode.Failed, "--seeds", "100")
	require.Equal(t, 1, strings.Count(out, "are preempted during package initialization"), out)
	require.Contains(t, out, "TestDate needs the present date")
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, files, 2)
	require.Contains(t, find(exitcode.Failed, "--replay", files[1]), "replayed: identical")

	file, err := explore.ReadFile(files[0])
	require.NoError(t, err)
	const past = "2026-04-01T00:00:00Z"
	require.Contains(t, file.Config, "clock begins")
	file.Config["clock begins"] = past
	old, err := file.Write(t.TempDir())
	require.NoError(t, err)
	for certificate, issued := range map[string]string{"expired": past, "renewed": now} {
		t.Setenv("ISSUED", issued)
		require.Contains(t, find(exitcode.Failed, "--replay", old), "replayed: identical", certificate)
	}

	t.Setenv("WORKER", "late")
	require.Contains(t, find(exitcode.OK, "--run", "Nothing", "--seeds", "100"), "TestMain) has goroutines")
}
