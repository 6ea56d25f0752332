package check

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/internal/simlib/linear"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// modelGuard catches the panics of a model. Porcupine calls a model on goroutines of its own, where a panic would end
// the process.
type modelGuard struct {
	mu      sync.Mutex // guards failure: porcupine checks partitions in parallel
	failure *explore.Failure
}

// afterModelPanic is the state of a partition whose Step has panicked. It accepts every operation. So a history is
// illegal only because of another partition, and the result does not depend on which partition is checked first.
type afterModelPanic struct{}

func hasPanicked(state any) bool {
	_, is := state.(afterModelPanic)
	return is
}

// wrap returns a model that records its panics in the guard.
func (g *modelGuard) wrap(model porcupine.Model) porcupine.Model {
	guarded, step := model, stepOf(model)
	guarded.Step = nil
	guarded.StepContext = func(ctx context.Context, state, input, output any) (legal bool, next any) {
		legal, next = true, afterModelPanic{}
		if hasPanicked(state) {
			return legal, next
		}
		defer g.catch(output)
		return step(ctx, state, input, output)
	}
	guarded.Equal = func(a, b any) bool {
		defer g.catch(nil)
		if model.Equal == nil || hasPanicked(a) || hasPanicked(b) {
			return a == b
		}
		return model.Equal(a, b)
	}
	if model.Hash != nil {
		guarded.Hash = func(state any) uint64 {
			defer g.catch(nil)
			if hasPanicked(state) {
				return 0
			}
			return model.Hash(state)
		}
	}
	return guarded
}

func stepOf(model porcupine.Model) func(ctx context.Context, state, input, output any) (bool, any) {
	if model.StepContext != nil {
		return model.StepContext
	}
	return func(_ context.Context, state, input, output any) (bool, any) { return model.Step(state, input, output) }
}

// catch must be deferred. It records a panic of the model. Of several panics it keeps the one whose message sorts
// first, so that the result does not depend on their order.
func (g *modelGuard) catch(output any) {
	value := recover()
	if value == nil {
		return
	}
	frames := panicFrames(string(debug.Stack()))
	isSearch := func(f stackFrame) bool { return strings.HasPrefix(f.function, "github.com/anishathalye/porcupine.") }
	frames = slices.DeleteFunc(frames, isSearch)
	where := panicSite(frames)
	f := &explore.Failure{
		Key: where.key, Function: where.function, Stack: stackText(frames),
		Message: fmt.Sprintf("the model panicked at %s: %v", where.key, value),
	}
	if _, is := output.(NoAnswer); is {
		f.Message += "\nthe output was check.NoAnswer{}: Step must accept it for an operation without a response"
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failure == nil || f.Message < g.failure.Message {
		g.failure = f
	}
}

// caught returns the failure for a panic, or nil.
func (g *modelGuard) caught() *explore.Failure {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.failure
}

// forReports returns a model whose Step does not panic. A report tries orders and responses that the check never tried,
// so it can cause new panics. A step that panics counts as illegal, unless its operation has no response.
func forReports(model porcupine.Model) porcupine.Model {
	// object marks a built-in model, such as a register or a queue, or is nil. The mark is carried by Step, so Declare
	// must put it on the new Step.
	step, object := stepOf(model), linear.ObjectOf(model)
	model.StepContext = nil
	model.Step = func(state, input, output any) (legal bool, next any) {
		defer func() {
			if recover() != nil {
				_, legal = output.(NoAnswer)
				next = state
			}
		}()
		return step(context.Background(), state, input, output)
	}
	return object.Declare(model)
}
