package library

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
)

var random = rand.New(rand.NewPCG(1, 2))

// record returns a correct history of four clients. perform applies operation i to the system. Each operation is
// called at some moment before its effect, and returns at some moment after it.
func record(withEffects bool, perform func(i int) (input, output any)) *check.History {
	h := check.NewHistory(nil)
	for i := 0; i < *size; {
		var ops []*check.Operation
		var outputs []any
		for client := range 1 + random.IntN(4) {
			input, output := perform(i)
			ops, outputs, i = append(ops, h.Call(client, input)), append(outputs, output), i+1
			if withEffects {
				ops[client].TookEffect()
			}
		}
		for _, client := range random.Perm(len(ops)) {
			ops[client].Return(outputs[client])
		}
	}
	return h
}

func judge(t *testing.T, m porcupine.Model, perform func(i int) (input, output any)) {
	require.NoError(t, record(false, perform).Check(m, time.Minute))
}

func register(values int) func(int) (input, output any) {
	value := 0
	return func(i int) (input, output any) {
		if random.IntN(2) == 0 {
			return model.Read{}, value
		}
		value = 1 + i%values
		return model.Write[int]{Value: value}, nil
	}
}

func TestRegister(t *testing.T)       { judge(t, model.Register(0), register(*size+4)) }
func TestRepeatedValues(t *testing.T) { judge(t, model.Register(0), register(5)) }

func TestWrongRead(t *testing.T) {
	h := record(false, register(*size+4))
	h.Call(0, model.Write[int]{Value: -1}).Return(nil)
	h.Call(0, model.Read{}).Return(0)
	require.ErrorContains(t, h.Check(model.Register(0), time.Minute), "would have been correct")
}

func TestCompareAndSet(t *testing.T) {
	value := 0
	judge(t, model.Register(0), func(int) (input, output any) {
		in := model.CompareAndSet[int]{Old: random.IntN(3), New: random.IntN(3)}
		matches := in.Old == value
		if matches {
			value = in.New
		}
		return in, matches
	})
}

func TestKeys(t *testing.T) {
	judge(t, model.KeyValue[int](), func(i int) (input, output any) {
		if i%2 == 0 {
			return model.Put[int]{Key: fmt.Sprint(i), Value: i}, nil
		}
		return model.Get{Key: fmt.Sprint(i - 1)}, model.Some(i - 1)
	})
}

// queue enqueues more than it dequeues.
func queue(values int) func(int) (input, output any) {
	var queued []int
	return func(i int) (input, output any) {
		if len(queued) == 0 || random.IntN(4) > 0 {
			queued = append(queued, i%values)
			return model.Enqueue[int]{Value: i % values}, nil
		}
		output, queued = model.Some(queued[0]), queued[1:]
		return model.Dequeue{}, output
	}
}

func TestQueue(t *testing.T) { judge(t, model.Queue[int](), queue(*size+4)) }

func TestQueueWithEffects(t *testing.T) {
	require.NoError(t, record(true, queue(5)).Check(model.Queue[int](), time.Minute))
}

func TestSet(t *testing.T) {
	present := map[int]bool{}
	judge(t, model.Set[int](), func(int) (input, output any) {
		v := random.IntN(3)
		present[v] = !present[v]
		if present[v] {
			return model.Add[int]{Value: v}, true
		}
		return model.Remove[int]{Value: v}, true
	})
}

func TestLog(t *testing.T) {
	var log []int
	judge(t, model.Log[int](), func(i int) (input, output any) {
		if len(log) == 0 || random.IntN(2) == 0 {
			log = append(log, i)
			return model.Append[int]{Value: i}, len(log) - 1
		}
		from := random.IntN(len(log))
		return model.ReadFrom{From: from, Most: 1}, log[from : from+1]
	})
}

func TestLock(t *testing.T) {
	judge(t, model.Lock(), func(i int) (input, output any) {
		if i%2 == 0 {
			return model.Acquire{Owner: fmt.Sprint(i)}, model.Granted{Token: uint64(i + 1)}
		}
		return model.Release{Owner: fmt.Sprint(i - 1)}, true
	})
}
