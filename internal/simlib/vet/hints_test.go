package vet

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// hinted is the source of a test file. TestFits uses only what the simulator controls, and TestDoesNot reaches code
// that it does not control.
const hinted = `package a

import (
	"net/http"
	"time"

	"github.com/cenkalti/backoff/v5"
	"github.com/google/uuid"
	"github.com/windtunnel/windtunnel/core"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
)

func TestFits(t *testing.T) {
	began := time.Now()
	run(func(env core.Env) {
		uuid.Must(uuid.NewRandomFromReader(reader))
		rate.NewLimiter(1, 1).AllowN(env.Wall(), 1)
		signal.Wait(ctx, time.Second)
	})
}

func TestDoesNot(t *testing.T) { run(func(env core.Env) { serve() }) }

func serve() {
	var group errgroup.Group
	client := http.Client{Timeout: time.Second}
	http.TimeoutHandler(nil, time.Second, "")
	backoff.Retry(ctx, f)
	uuid.New()
	limiter.Allow()
}
`

func TestHintsNameOnlyWhatCanCauseTheSymptomInTheTest(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "a_test.go"), []byte(hinted), 0o600))
	hints := func(test string, symptom Symptom) (whats []string) {
		for _, f := range Hints(folder, test, symptom) {
			whats = append(whats, f.What())
		}
		return whats
	}
	// The symptoms are that two runs with the same seed differ (Divergence), that a goroutine which is not a task has
	// called the Env (NoTask), and that a task has waited under a deadline of the real clock (RealDeadline).
	require.Empty(t, hints("TestFits", Divergence))
	require.Equal(t, []string{"golang.org/x/sync/errgroup.Group", "net/http.TimeoutHandler"},
		hints("TestDoesNot", NoTask))
	require.Equal(t, []string{clientTimeout}, hints("TestDoesNot", RealDeadline))
	require.Subset(t, hints("TestDoesNot", Divergence), []string{
		"github.com/cenkalti/backoff/v5.Retry", "github.com/google/uuid.New", "(*golang.org/x/time/rate.Limiter).Allow",
	})
}
