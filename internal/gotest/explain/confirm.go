package explain

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Confirmation is a test that was run by plain go test, with a real sleep where a goroutine was held back.
type Confirmation struct {
	Places []Slept `json:"places"`
	Runs   int     `json:"runs"`
	Failed int     `json:"failed"` // runs that failed in the same way
}

// Slept is a place with a sleep.
type Slept struct {
	gotest.Place
	Milliseconds int64 `json:"sleep_ms"`
}

// String describes the result as a sentence.
func (c Confirmation) String() string {
	text := fmt.Sprintf("plain go test, with %s: ", sleeps(c.Places))
	if len(c.Places) == 0 {
		text = "plain go test, as it is: "
	}
	switch c.Failed {
	case 0:
		return text + fmt.Sprintf("none of %d runs fails in this way", c.Runs)
	case c.Runs:
		return text + fmt.Sprintf("all of %d runs fail in the same way", c.Runs)
	}
	return text + fmt.Sprintf("%d of %d runs fail in the same way", c.Failed, c.Runs)
}

// sleeps lists where a test sleeps: "a sleep of 20ms at a.go:1 and b.go:2", or "sleeps of 20ms at a.go:1 and 40ms at
// b.go:2".
func sleeps(places []Slept) string {
	same := !slices.ContainsFunc(places, func(s Slept) bool { return s.Milliseconds != places[0].Milliseconds })
	var all []string
	for i, s := range places {
		if same && i > 0 {
			all = append(all, s.String())
			continue
		}
		all = append(all, fmt.Sprintf("%dms at %s", s.Milliseconds, s))
	}
	if same {
		return "a sleep of " + strings.Join(all, " and ")
	}
	return "sleeps of " + strings.Join(all, " and ")
}

// confirmed reports whether at least half of the runs fail.
func (c Confirmation) confirmed() bool { return c.Failed > 0 && 2*c.Failed >= c.Runs }

const (
	nativeSleep   = 20 * time.Millisecond
	nativeRuns    = 20
	nativeTries   = 3                // of a set of pauses that may be enough
	nativeTimeout = 5 * time.Second  // of one run, and what the test sleeps by itself
	nativeFor     = 10 * time.Second // of all runs; those that have begun are finished
	// maxSleeps is how often a place sleeps: a loop would otherwise take for ever.
	maxSleeps = 20
	maxPlaces = 20 // at which goroutines are held back
)

var errNoPlace = errors.New("a goroutine is delayed where no sleep can be inserted")

// Confirm inserts the delays of a failing run into a copy of the source, and runs the test without the seeded
// scheduler. If they are not enough, it imposes the whole order of the run by more sleeps, and removes those that are
// not needed. It returns an error if a delay has no place in the source, if that does not compile, or if this system
// cannot keep the test away from real servers.
func (x Explainer) Confirm(
	ctx context.Context, t run.Test, a account.Account, cause *explore.Failure,
) (Confirmation, error) {
	if err := cannotConfirm(t, a, cause); err != nil {
		return Confirmation{}, err
	}
	folder, err := os.MkdirTemp("", "windtunnel-native-")
	if err != nil {
		return Confirmation{}, err
	}
	defer os.RemoveAll(folder)
	pauses := pausesOf(t.Package, a)
	built, err := x.buildNative(ctx, t.Package, folder, pauses, nil)
	if err != nil && ctx.Err() == nil { // one of the pauses that may not be needed does not compile
		pauses = ofDelays(pauses)
		built, err = x.buildNative(ctx, t.Package, folder, pauses, nil)
	}
	if err != nil {
		return Confirmation{}, err
	}
	t.Timeout = nativeTimeout + 2*verdict.Duration(a.Run)
	until := time.Now().Add(nativeFor) // for tries; the last runs have as long again
	try := func(pauses []pause, runs int) Confirmation {
		c, last := Confirmation{Places: sleeping(pauses)}, until
		if runs == nativeRuns {
			last = time.Now().Add(nativeFor)
		}
		for c.Runs < runs && ctx.Err() == nil && (c.Runs == 0 || time.Now().Before(last)) {
			c.Runs++
			if built.run(ctx, t, environment(pauses)).Shows(t.Package, cause) {
				c.Failed++
			} else if runs < nativeRuns {
				break // a try succeeds if all runs fail
			}
		}
		return c
	}
	return confirm(pauses, try), ctx.Err()
}

// cannotConfirm returns why plain go test cannot show a failure, or nil.
func cannotConfirm(t run.Test, a account.Account, cause *explore.Failure) error {
	switch {
	case t.With != nil:
		return errors.New("its simulated servers need `windtunnel test`")
	case a.Run.Passed && verdict.SymptomOf(cause) == verdict.Leak:
		return errors.New("it does not report goroutines that are left")
	case a.Run.Nodes > 0:
		return errors.New("its nodes need `windtunnel test`")
	case verdict.Duration(a.Run) > nativeFor && !t.Programs: // programs have virtual time there, too
		return fmt.Errorf("it waits for %v, in real time", verdict.Duration(a.Run).Round(time.Second))
	case len(a.Run.Delays) == 0 && len(a.ShortReads) > 0:
		return errors.New("it cannot split a write")
	case len(a.Run.Delays) == 0 && !a.Began.IsZero():
		return errors.New("it cannot set the time of day")
	case cause.Invariant:
		return errors.New("assertions fail only under `windtunnel test`")
	case t.Package.Cached:
		return errors.New("the go command changes no package in the module cache")
	case len(a.Run.Delays) > maxPlaces:
		return fmt.Errorf("goroutines are delayed at %d places, more than %d", len(a.Run.Delays), maxPlaces)
	}
	return cannotIsolate(t)
}

// confirm looks for few pauses with which most runs fail: those of the delays, or else those that are needed of all.
// try runs the test some times.
func confirm(pauses []pause, try func(pauses []pause, runs int) Confirmation) Confirmation {
	turns := slices.IndexFunc(pauses, func(p pause) bool { return p.turn > 0 })
	if turns < 0 {
		return try(pauses, nativeRuns)
	}
	delays, needed := slices.Clone(pauses), map[int]bool{}
	for i := turns; i < len(pauses); i++ {
		delays[i].length, needed[i] = 0, true
	}
	first := try(delays, nativeTries)
	if first.Failed == first.Runs {
		return try(delays, nativeRuns)
	}
	if ordered := try(scheduled(pauses, needed), nativeTries); ordered.Failed < ordered.Runs {
		return try(delays, nativeRuns)
	}
	for size := (len(needed) + 1) / 2; size > 0; size /= 2 {
		for end := len(pauses); end > turns; end -= size { // the last ones matter least
			fewer := maps.Clone(needed)
			for i := max(end-size, turns); i < end; i++ {
				delete(fewer, i)
			}
			if len(fewer) == 0 || len(fewer) == len(needed) {
				continue
			}
			if tried := try(scheduled(pauses, fewer), nativeTries); tried.Failed == tried.Runs {
				needed = fewer
			}
		}
	}
	return try(scheduled(pauses, needed), nativeRuns)
}

// sleeping returns the places of pauses that take time, each once.
func sleeping(pauses []pause) []Slept {
	var places []Slept
	for _, p := range pauses {
		known := slices.ContainsFunc(places, func(s Slept) bool { return s.Place == p.place })
		if p.length > 0 && !known {
			places = append(places, Slept{p.place, p.length.Milliseconds()})
		}
	}
	return places
}
