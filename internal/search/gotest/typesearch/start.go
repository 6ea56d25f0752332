package typesearch

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/process/firewall"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// These limits end a process in which a goroutine spins. Generated arguments often cause that.
const (
	// quickSteps is enough unless goroutines poll. In a long call, each of program.SurveySteps may cost 17 steps.
	quickSteps = 25 * program.SurveySteps
	maxSteps   = 3 * program.GeneratedBudget
	maxSpin    = 5 * time.Second
)

// Start implements run.Harness. The seed decides whether the run uses the binary with the race detector. It is a
// recorded choice, so a replay gets the same binary.
func (s *suite) Start(ctx context.Context, t run.Test, p overlay.Run, o run.Options) (run.Result, error) {
	switch {
	case p.MaxSteps <= maxSteps: // Keep the limit that a replay or a control run has set.
	case o.Play.IsSequential(), s.tests[testKey(t.Package.Path, t.Name)].MayPoll:
		p.MaxSteps = maxSteps
	default:
		p.MaxSteps = quickSteps
	}
	p.MaxSpin = maxSpin
	// Use no run server: it would replace the temporary folder, the only one that a confined process may write to.
	p.Prepare, p.Sharing.Pool = s.confine, nil
	t.Assertions = nil                              // A confined process cannot write the log of assertions.
	if o.Play.Test != "" || o.Play.IsSequential() { // Shrinking and control runs make up to millions of calls.
		p.Env = append(slices.Clip(p.Env), firewall.Repeats)
	}
	switch {
	case o.Play.Test != "" || strings.Contains(t.Name, "/"): // Given programs get the binary that their failure needs.
	case !t.Programs: // The baseline shows whether the constructor works.
		p.Env = append(slices.Clip(p.Env), program.Work{Seeded: true, Specify: true}.Variable())
	case p.Seed%2 == 1:
		p.Binary = s.WithRaceDetector(t).Package.Binary
	}
	r, err := s.GoTests.Start(ctx, t, p, o)
	// Prefer a data race, which is a certain bug, to running out of steps, which may only become a note.
	r.Exhausted = r.Exhausted && len(r.Records.Race) == 0
	return r, err
}
