package sim

import (
	"container/heap"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// The measured program has n tasks, each of which repeatedly sleeps for 1 to 1,000 microseconds. One operation is one
// sleep. It costs a timer, two choices (the task's order among simultaneous tasks, and whether it stalls), one trace
// event, and two task switches.

// naps is a cheap pseudo-random sequence of sleep durations, the same for all compared programs.
type naps uint64

func (s *naps) next() time.Duration {
	*s = *s*6364136223846793005 + 1442695040888963407
	return time.Duration(*s>>33%1000+1) * time.Microsecond
}

var taskCounts = []int{10, 100, 5000}

func BenchmarkTaskSwitch(b *testing.B) {
	for _, n := range taskCounts {
		b.Run(fmt.Sprintf("tasks=%d", n), func(b *testing.B) { benchWorld(b, n) })
	}
}

func benchWorld(b *testing.B, n int) {
	w := NewWorld(Config{Chooser: choice.NewSeeded(1)})
	node := w.AddNode("n", func(core.Env) {})
	left := b.N
	for i := range n {
		w.Workload(node, "task", func(env core.Env) {
			ctx, sleeps := env.Context(), naps(i)
			_ = env.Sleep(ctx, time.Second) // all tasks start before the timer is reset
			for left > 0 {
				left--
				_ = env.Sleep(ctx, sleeps.next())
			}
		})
	}
	b.ReportAllocs()
	w.After(time.Second/2, "start", b.ResetTimer) // calls the function after that much virtual time
	if failure := w.Run(); failure != nil {
		b.Fatal(failure)
	}
}

// bareHeap is a baseline: it uses container/heap for the pushes and pops that the World's scheduler needs.
type bareHeap []item

func (h bareHeap) Len() int           { return len(h) }
func (h bareHeap) Less(i, j int) bool { return h[i].before(&h[j]) }
func (h bareHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *bareHeap) Push(x any)        { *h = append(*h, x.(item)) }
func (h *bareHeap) Pop() any {
	old := *h
	last := old[len(old)-1]
	*h = old[:len(old)-1]
	return last
}

// plainHeap is the same heap written by hand, without interfaces. It is the faster and so the more relevant baseline.
type plainHeap []item

func (h *plainHeap) push(it item) {
	*h = append(*h, it)
	items := *h
	for i := len(items) - 1; i > 0; {
		parent := (i - 1) / 2
		if !items[i].before(&items[parent]) {
			return
		}
		items[i], items[parent] = items[parent], items[i]
		i = parent
	}
}

func (h *plainHeap) pop() item {
	items := *h
	first, last := items[0], len(items)-1
	items[0] = items[last]
	items = items[:last]
	for i := 0; ; {
		minimum := i
		for child := 2*i + 1; child <= 2*i+2 && child < last; child++ {
			if items[child].before(&items[minimum]) {
				minimum = child
			}
		}
		if minimum == i {
			break
		}
		items[i], items[minimum] = items[minimum], items[i]
		i = minimum
	}
	*h = items
	return first
}

func BenchmarkBareHeap(b *testing.B) {
	for _, n := range taskCounts {
		b.Run(fmt.Sprintf("tasks=%d", n), func(b *testing.B) {
			var h plainHeap
			benchHeap(b, n, h.push, h.pop)
		})
	}
}

func BenchmarkContainerHeap(b *testing.B) {
	for _, n := range taskCounts {
		b.Run(fmt.Sprintf("tasks=%d", n), func(b *testing.B) {
			var h bareHeap
			benchHeap(b, n, func(it item) { heap.Push(&h, it) }, func() item { return heap.Pop(&h).(item) })
		})
	}
}

func benchHeap(b *testing.B, n int, push func(item), pop func() item) {
	sleeps, arrival := naps(1), uint64(0)
	for range n {
		arrival++
		push(item{due: sleeps.next(), order: arrival})
	}
	b.ResetTimer()
	for b.Loop() {
		it := pop()
		arrival++
		push(item{due: it.due + sleeps.next(), order: arrival})
	}
}

func BenchmarkSynctest(b *testing.B) {
	for _, n := range taskCounts {
		b.Run(fmt.Sprintf("tasks=%d", n), func(b *testing.B) {
			program := func(*testing.T) { // it runs on the fake clock of synctest, so it must not touch b's timer
				for i := range n {
					go func() {
						sleeps := naps(i)
						for range b.N / n {
							time.Sleep(sleeps.next())
						}
					}()
				}
				time.Sleep(time.Duration(b.N/n+1) * time.Millisecond)
			}
			testing.RunTests(func(string, string) (bool, error) { return true, nil }, []testing.InternalTest{{
				Name: "bubble", F: func(t *testing.T) { synctest.Test(t, program) },
			}})
		})
	}
}

func BenchmarkEmptyWorld(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		w := NewWorld(Config{Chooser: choice.NewSeeded(1)})
		w.AddNode("n", func(core.Env) {})
		if failure := w.Run(); failure != nil {
			b.Fatal(failure)
		}
	}
}

// BenchmarkCall starts one task per call, as servers do: a start, two steps and an end.
func BenchmarkCall(b *testing.B) {
	w := NewWorld(Config{Chooser: choice.NewSeeded(1)})
	node := w.AddNode("n", func(core.Env) {})
	w.Workload(node, "main", func(env core.Env) {
		ctx := env.Context()
		for range b.N {
			signal := env.NewSignal()
			env.Go("call", func() { signal.Notify() })
			_ = signal.Wait(ctx, time.Second)
		}
	})
	b.ReportAllocs()
	b.ResetTimer()
	if failure := w.Run(); failure != nil {
		b.Fatal(failure)
	}
}
