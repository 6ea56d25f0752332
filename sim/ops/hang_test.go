package ops

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

func TestDeadlockIsFound(t *testing.T) {
	found, text := findBug(t, func() *lockOrder { return &lockOrder{} }, (*lockOrder).AtoB, (*lockOrder).BtoA)
	require.Equal(t, program.Hang, found.Kind)
	require.Contains(t, text, "AtoB() never returns\n")
	require.Contains(t, text, "BtoA() never returns\n")
	require.Empty(t, found.Causes, "no call hangs without concurrency")
}

func TestASequentialHangNamesItsOperation(t *testing.T) {
	wait := Returns(func(*correct) { select {} })
	found, text := findBug(t, func() *correct { return &correct{} }, (*correct).Add, Named("Wait", wait))
	require.Equal(t, program.Hang, found.Kind)
	require.Contains(t, text, "this also happens when the calls follow each other\n")
	require.Equal(t, []string{"Wait"}, found.Causes)
}

// Take blocks for ever because no time passes after the setup calls of a concurrent run, unlike in the first sequential
// runs. That hang needs no concurrency, so it is no finding.
func TestCallsThatHangWithoutConcurrencyAreNoFinding(t *testing.T) {
	c := newChecker(t, func() *bucket { return &bucket{start: time.Now()} }, []any{(*bucket).Take, (*bucket).Available})
	require.NoError(t, c.validate("", 0))
	found, done := c.runPrograms(program.Work{Programs: []string{"before:Available;Take;Available"}, Runs: 20})
	require.Nil(t, found)
	require.Equal(t, 20, done.Runs)
}

// warming has a single resource, which can be taken once a background goroutine has created it.
type warming struct {
	mu                  sync.Mutex
	making, made, taken bool
}

func (w *warming) Take() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.making {
		w.making = true
		go func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.made = true
		}()
	}
	ok := w.made && !w.taken
	w.taken = w.taken || ok
	return ok
}

// Destroy destroys the resource that was taken. No other resource is ever created.
func (w *warming) Destroy() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.made, w.taken = w.made && !w.taken, false
}

// Close waits until the resource is not taken, which is forever if nobody destroys it.
func (w *warming) Close() {
	w.mu.Lock()
	taken := w.taken
	w.mu.Unlock()
	if taken {
		select {}
	}
}

// The background work of a call may still run when the next call begins, even in a sequential order.
func TestCallsThatHangAfterUnfinishedWorkAreNoFinding(t *testing.T) {
	c := newChecker(t, func() *warming { return &warming{} },
		[]any{(*warming).Take, (*warming).Destroy, Last((*warming).Close)})
	require.NoError(t, c.validate("", 0))
	found, done := c.runPrograms(program.Work{
		Programs: []string{"before:Take,Take;Destroy;after:Take,Close"}, Runs: 20,
	})
	require.Nil(t, found)
	require.Equal(t, 20, done.Runs)
}
