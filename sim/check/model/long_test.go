package model_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
)

// The states of the queue model share memory, and a step from one state must not change another. Each step here
// continues a random earlier state, as the search for a linearization does.
func TestQueueStatesThatShareMemoryStayIndependent(t *testing.T) {
	queue, random := model.Queue[int](), rand.New(rand.NewPCG(1, 2))
	states, values := []any{queue.Init()}, [][]int{nil}
	for range 3000 {
		from := max(0, len(states)-1-random.IntN(3))
		var input, output any = model.Dequeue{}, model.None[int]()
		want := values[from]
		if v := random.IntN(4); v < 2 {
			input, output, want = model.Enqueue[int]{Value: v}, nil, append(slices.Clip(want), v)
		} else if len(want) > 0 {
			output, want = model.Some(want[0]), want[1:]
		}
		legal, state := queue.Step(states[from], input, output)
		require.True(t, legal)
		require.Equal(t, fmt.Sprint(want), fmt.Sprint(state))
		other := random.IntN(len(states))
		require.Equal(t, slices.Equal(want, values[other]), queue.Equal(state, states[other]))
		states, values = append(states, state), append(values, want)
	}
}

func TestALongLogIsReadAtEachPosition(t *testing.T) {
	const length = 300
	log := model.Log[int]()
	state := log.Init()
	for i := range length {
		_, state = log.Step(state, model.Append[int]{Value: i}, i)
	}
	for i := range length {
		for _, read := range []int{i - 1, i, i + 1} {
			legal, _ := log.Step(state, model.ReadFrom{From: i, Most: 1}, []int{read})
			require.Equal(t, read == i, legal, "%d at %d", read, i)
		}
	}
}

func TestRepeatedValuesNeedMemoryInProportionToTheHistory(t *testing.T) {
	const pairs = 20_000
	queue, register := check.NewHistory(nil), check.NewHistory(nil)
	for i := range pairs {
		queue.Call(0, model.Enqueue[int]{Value: i % 3}).Return(nil)
		register.Call(0, model.Write[int]{Value: i % 3}).Return(nil)
		register.Call(1, model.Read{}).Return(i % 3)
	}
	for i := range pairs {
		queue.Call(1, model.Dequeue{}).Return(model.Some(i % 3))
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	require.Equal(t, check.Ok, check.Linearizable(model.Queue[int](), queue, 0))
	require.Equal(t, check.Ok, check.Linearizable(model.Register(0), register, 0))
	runtime.ReadMemStats(&after)
	require.Less(t, int(after.TotalAlloc-before.TotalAlloc)/(4*pairs), 3000, "bytes allocated per operation")

	register.Call(1, model.Read{}).Return(2)
	require.Equal(t, check.Illegal, check.Linearizable(model.Register(0), register, 0))
}
