package linear_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/simlib/linear"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// workload describes the clients of a correct register or queue. Value 0 is the initial value, or an empty queue.
type workload struct {
	isQueue             bool
	operations, clients int
	// The percentages of operations that write, of steps at which a client gives up its operation, of operations for
	// which the history records the moment of their effect, and of writes that repeat a value.
	writes, losses, effects, repeats int
}

func (w workload) output(value int) any {
	switch {
	case !w.isQueue:
		return value
	case value == 0:
		return model.None[int]()
	}
	return model.Some(value)
}

// play generates a linearizable history. Judged.Checked has its operations in the form that porcupine takes.
func (w workload) play(random *rand.Rand) explore.Judged {
	type client struct {
		op     *check.Operation
		value  int // 0 for a read
		output any
		done   bool // the operation has taken effect
	}
	h, clients, values, written := check.NewHistory(nil), make([]client, w.clients), []int{}, 0
	percent := func(n int) bool { return random.IntN(100) < n }
	for open := 0; open > 0 || h.Len() < w.operations; {
		i := random.IntN(w.clients)
		switch c := &clients[i]; {
		case c.op == nil && h.Len() == w.operations:
		case c.op == nil:
			if percent(w.writes) {
				if written == 0 || !percent(w.repeats) {
					written++
				}
				c.value = written
			}
			c.op, open = h.Call(i, w.input(c.value)), open+1
		case percent(w.losses):
			*c, open = client{}, open-1
		case c.done:
			c.op.Return(c.output)
			*c, open = client{}, open-1
		default:
			values, c.output = w.apply(values, c.value)
			c.done = true
			if percent(w.effects) {
				c.op.TookEffect()
			}
		}
	}
	j := explore.Judged{Model: model.Register(0), Operations: h.Operations()}
	if w.isQueue {
		j.Model = model.Queue[int]()
	}
	for _, op := range j.Operations {
		checked := porcupine.Operation{
			Input: op.Input, Output: check.NoAnswer{}, Call: op.Called.Position, Return: math.MaxInt64,
		}
		if op.Ending == trace.Returned {
			checked.Output, checked.Return = op.Output, op.Ended.Position
		} else if op.Effect.Position != 0 {
			checked.Return = op.Effect.Position
		}
		j.Checked = append(j.Checked, checked)
	}
	return j
}

func (w workload) input(value int) any {
	switch {
	case w.isQueue && value == 0:
		return model.Dequeue{}
	case w.isQueue:
		return model.Enqueue[int]{Value: value}
	case value == 0:
		return model.Read{}
	}
	return model.Write[int]{Value: value}
}

func (w workload) apply(values []int, value int) (after []int, output any) {
	switch {
	case value != 0:
		return append(values, value), nil
	case len(values) == 0:
		return values, w.output(0)
	case w.isQueue:
		return values[1:], w.output(values[0])
	}
	return values, w.output(values[len(values)-1])
}

// responses returns the indices of the reads that have a response.
func responses(j explore.Judged) (all []int) {
	for i, op := range j.Operations {
		if op.Output != nil {
			all = append(all, i)
		}
	}
	return all
}

// respond replaces the response of operation i.
func respond(j explore.Judged, i int, output any) {
	j.Operations[i].Output, j.Checked[i].Output = output, output
}

// smallHistory returns a history in which up to two responses are changed or exchanged. Porcupine tries each order of
// the enqueues without a response, so with more than ten operations a few histories would take most of a test's time.
func smallHistory(random *rand.Rand, isQueue bool) (workload, explore.Judged) {
	oneOf := func(values ...int) int { return values[random.IntN(len(values))] }
	w := workload{
		isQueue: isQueue, operations: 1 + random.IntN(10), clients: 1 + random.IntN(4), writes: oneOf(35, 50, 65),
		losses: oneOf(0, 10, 25), effects: oneOf(0, 0, 0, 50), repeats: oneOf(0, 0, 0, 0, 30),
	}
	j := w.play(random)
	reads := responses(j)
	for range min(len(reads), oneOf(0, 1, 1, 2)) {
		a, b := oneOf(reads...), oneOf(reads...)
		output := w.output(random.IntN(2 + w.operations/2))
		if a != b && random.IntN(2) == 0 {
			output = j.Operations[b].Output
			respond(j, b, j.Operations[a].Output)
		}
		respond(j, a, output)
	}
	return w, j
}

func TestSortingAgreesWithPorcupine(t *testing.T) {
	for name, isQueue := range map[string]bool{"register": false, "queue": true} {
		histories, judged := need.AtFull(2000, 100_000), map[explore.Judgement]int{}
		for seed := range uint64(histories) {
			w, j := smallHistory(rand.New(rand.NewPCG(seed, 0)), isQueue)
			got := linear.DecideBySorting(j.Model, j.Checked)
			judged[got]++
			if got == explore.Undecided {
				require.True(t, w.repeats > 0 || isQueue && w.effects > 0, "%s, seed %d", name, seed)
				continue
			}
			want := porcupine.CheckOperations(j.Model, j.Checked)
			require.Equal(t, want, got == explore.Linearizable, "%s, seed %d: %v", name, seed, j.Checked)
			part, ok := linear.ExplainBySorting(j)
			if ok || w.repeats == 0 {
				require.Equal(t, want, part.Whole, "%s, seed %d: %v", name, seed, j.Checked)
				require.NoError(t, verify(w, j, part), "%s, seed %d: %v", name, seed, j.Checked)
			}
		}
		t.Log(name, judged)
		require.Greater(t, min(judged[explore.Linearizable], judged[explore.NotLinearizable]), histories/4, name)
	}
}

// verify checks the explanation of a history (a linear.Part): it replays the part's order against the model, and has
// porcupine confirm the contradiction, if the part has one. Whole means that the order has all operations. Otherwise
// Broken is the contradiction: Operation has the wrong response, With lists the operations that cannot all be correct,
// and Right has the responses that would have been correct.
func verify(w workload, j explore.Judged, part linear.Part) error {
	state := j.Model.Init()
	for n, i := range part.Order {
		op := j.Checked[i]
		legal, after := j.Model.Step(state, op.Input, op.Output)
		state = after
		if isRelaxed := w.isQueue && w.effects > 0; !legal || part.Points[n] > op.Return && !isRelaxed {
			return fmt.Errorf("the order %v fails at operation %d", part.Order, i)
		}
	}
	if part.Whole {
		if !slices.Equal(slices.Sorted(slices.Values(part.Order)), part.Operations) {
			return fmt.Errorf("the order %v is not whole", part.Order)
		}
		return nil
	}
	c := part.Broken
	hasOrder := func(output any) bool {
		var listed []porcupine.Operation
		for _, i := range c.With {
			op := j.Checked[i]
			switch _, isLost := op.Output.(check.NoAnswer); {
			case i == c.Operation:
				op.Output = output
			case op.Return > j.Checked[c.Operation].Return, isLost && op.Input == model.Dequeue{}:
				op.Output, op.Return = check.NoAnswer{}, math.MaxInt64
			}
			listed = append(listed, op)
		}
		return porcupine.CheckOperations(j.Model, listed)
	}
	if hasOrder(j.Checked[c.Operation].Output) || !hasOrder(check.NoAnswer{}) {
		return fmt.Errorf("%+v is no contradiction", *c)
	}
	for _, right := range c.Right {
		value := 0
		_, _ = fmt.Sscan(right, &value) // "nothing" is 0
		if !hasOrder(w.output(value)) {
			return fmt.Errorf("%+v: %s is not right", *c, right)
		}
	}
	return nil
}

func TestALongHistoryIsJudgedAndItsWrongResponseIsFound(t *testing.T) {
	for _, w := range []workload{
		{writes: 50}, {writes: 50, losses: 5}, {isQueue: true, writes: 60}, {isQueue: true, writes: 60, losses: 5},
	} {
		w.operations, w.clients = need.AtFull(3000, 100_000), 16
		j := w.play(rand.New(rand.NewPCG(1, 2)))
		require.Equal(t, explore.Linearizable, linear.DecideBySorting(j.Model, j.Checked), "%+v", w)
		require.True(t, linear.Explain(j).Parts[0].Whole, "%+v", w)

		reads := responses(j)
		wrong := reads[len(reads)*3/4]
		respond(j, wrong, j.Operations[reads[len(reads)/4]].Output)
		require.Equal(t, explore.NotLinearizable, linear.DecideBySorting(j.Model, j.Checked), "%+v", w)
		part := linear.Explain(j).Parts[0]
		require.NotNil(t, part.Broken, "%+v", w)
		t.Log(part.Broken.Describe(j), inputs(j, part.Broken.With))
		assert.Equal(t, wrong, part.Broken.Operation, "%+v", w)
		assert.NotEmpty(t, part.Broken.Right, "%+v", w)
		assert.LessOrEqual(t, len(part.Broken.With), 12, "%+v", w)
		assert.Contains(t, part.Broken.With, slices.IndexFunc(j.Operations, func(op trace.Operation) bool {
			return strings.HasSuffix(linear.InputText(op), " "+linear.Answered(j.Operations[wrong]))
		}), "%+v: the contradiction must include the write of the wrong value", w)
		assert.Greater(t, len(part.Order), w.operations/2, "%+v", w)
	}
}

// pairsWithout enqueues 1,000 values in concurrent pairs, and then dequeues all except the value missing. Each pair can
// be in either order, which a search must try.
func pairsWithout(missing int) func(*check.History) {
	return func(h *check.History) {
		for i := range 500 {
			first, second := h.Call(0, model.Enqueue[int]{Value: 2*i + 1}), h.Call(1, model.Enqueue[int]{Value: 2 * i})
			first.Return(nil)
			second.Return(nil)
		}
		for i := range 1000 {
			if i != missing {
				h.Call(2, model.Dequeue{}).Return(model.Some(i))
			}
		}
	}
}

// If only some effects are recorded, the guess of the lost responses may fail, and a search has to decide.
func TestEffectsOfLostDequeuesSeldomNeedASearch(t *testing.T) {
	histories, undecided := need.AtFull(300, 20_000), 0
	for seed := range uint64(histories) {
		random := rand.New(rand.NewPCG(seed, 3))
		oneOf := func(values ...int) int { return values[random.IntN(len(values))] }
		w := workload{
			isQueue: true, operations: oneOf(30, 100, 400), clients: oneOf(2, 5, 16), writes: oneOf(35, 50, 60),
			losses: oneOf(1, 5, 25), effects: oneOf(50, 100, 100),
		}
		j := w.play(random)
		got := linear.DecideBySorting(j.Model, j.Checked)
		if got == explore.Undecided && w.effects < 100 {
			undecided++
			continue
		}
		require.Equal(t, explore.Linearizable, got, "seed %d: %+v", seed, w)
	}
	require.LessOrEqual(t, undecided, histories/5000)
}

func TestACorrectQueueNeedsNoTimeForASearch(t *testing.T) {
	j := judgedWithin(time.Nanosecond, model.Queue[int](), pairsWithout(-1))
	require.Equal(t, explore.Linearizable, j.Judgement)
}

func TestAnOvertakenValueIsNamed(t *testing.T) {
	j := judgedWithin(time.Nanosecond, model.Queue[int](), pairsWithout(601))
	require.Equal(t, explore.NotLinearizable, j.Judgement)
	broken := linear.Explain(j).Parts[0].Broken
	assert.Equal(t, "dequeue by client 2 returned 602; 601 would have been correct", broken.Describe(j))
	assert.Equal(t, []string{"enqueue 601", "enqueue 602", "dequeue"}, inputs(j, broken.With))
}

func TestSortingNeedsMemoryInProportionToTheHistory(t *testing.T) {
	for _, isQueue := range []bool{false, true} {
		w := workload{isQueue: isQueue, operations: 20_000, clients: 16, writes: 60, losses: 5}
		j := w.play(rand.New(rand.NewPCG(1, 2)))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		require.Equal(t, explore.Linearizable, linear.DecideBySorting(j.Model, j.Checked))
		runtime.ReadMemStats(&after)
		assert.Less(t, int(after.TotalAlloc-before.TotalAlloc), 1000*w.operations)
	}
}

// unsortable returns a model that accepts the same histories as m, but that DecideBySorting does not recognize as a
// register or a queue (linear.Object).
func unsortable(m porcupine.Model) porcupine.Model {
	step := m.Step
	m.Step = func(state, input, output any) (bool, any) { return step(state, input, output) }
	return m
}

func TestAChangedModelIsNotJudgedAsTheOriginal(t *testing.T) {
	history := []porcupine.Operation{{Input: model.Dequeue{}, Output: model.Some(1), Call: 1, Return: 2}}
	require.Equal(t, explore.NotLinearizable, linear.DecideBySorting(model.Queue[int](), history))
	filled := model.Queue[int]()
	_, one := filled.Step(filled.Init(), model.Enqueue[int]{Value: 1}, nil)
	filled.Init = func() any { return one }
	for _, m := range []porcupine.Model{unsortable(model.Queue[int]()), filled, {}} {
		assert.Equal(t, explore.Undecided, linear.DecideBySorting(m, history))
	}
	seven := model.Register(0)
	seven.Init = func() any { return 7 }
	history[0].Input, history[0].Output = model.Read{}, 7
	assert.Equal(t, explore.Linearizable, linear.DecideBySorting(seven, history))
}

func TestWhatSortingCannotJudgeIsLeftToTheSearch(t *testing.T) {
	for _, op := range []porcupine.Operation{
		{Input: model.CompareAndSet[any]{Old: 0, New: 1}, Output: true},
		{Input: model.Write[any]{Value: []int{1}}},
		{Input: model.Write[any]{Value: 1}, Output: "an output"},
		{Input: model.Write[any]{Value: 0}},
	} {
		history := []porcupine.Operation{op, {Input: model.Read{}, Output: 0}}
		assert.Equal(t, explore.Undecided, linear.DecideBySorting(model.Register[any](0), history), "%v", op)
	}
}

func TestEachKeyOfAStoreIsSorted(t *testing.T) {
	a, b := model.Put[int]{Key: "a", Value: 1}, model.Put[int]{Key: "b", Value: 1}
	for read, want := range map[model.Maybe[int]]explore.Judgement{
		model.Some(1): explore.Linearizable, {}: explore.NotLinearizable, model.Some(2): explore.NotLinearizable,
	} {
		assert.Equal(t, want, linear.DecideBySorting(model.KeyValue[int](), []porcupine.Operation{
			{Input: a, Call: 1, Return: 2}, {Input: model.Get{Key: "b"}, Output: model.None[int](), Call: 3, Return: 4},
			{Input: b, Call: 5, Return: 6}, {Input: model.Get{Key: "a"}, Output: read, Call: 7, Return: 8},
		}), "%v", read)
	}
}

func BenchmarkSorting(b *testing.B) {
	for name, isQueue := range map[string]bool{"register": false, "queue": true} {
		w := workload{isQueue: isQueue, operations: 100_000, clients: 16, writes: 60, losses: 5}
		j := w.play(rand.New(rand.NewPCG(1, 2)))
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				require.Equal(b, explore.Linearizable, linear.DecideBySorting(j.Model, j.Checked))
			}
		})
	}
}
