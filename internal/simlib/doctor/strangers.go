package doctor

import (
	"cmp"
	"maps"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim"
)

// stepsBefore is the number of steps, before the first difference between two runs with the same seed, in which the
// doctor looks for foreign goroutines.
const stepsBefore = 50

// foreignGoroutine is a goroutine that is not a task of the simulator.
type foreignGoroutine struct {
	function string // the function that started the goroutine
	place    string // the position of the go statement, as file:line
}

// foreignGoroutines runs the case again, and returns the goroutines that exist at or shortly before step at, where the
// runs first differ. It counts only goroutines that are new in this run, and that were started by code in a folder of
// d.Stack.
func (c Case) foreignGoroutines(d *Diagnosis, at uint64) []foreignGoroutine {
	if len(d.Stack) == 0 {
		return nil
	}
	known := goroutines()
	seen := make(map[foreignGoroutine]struct{})
	look := func(w *sim.World) {
		if step := w.Step(); step+stepsBefore < at || step > at {
			return
		}
		for id, started := range goroutines() {
			if _, old := known[id]; !old && isInStackFolder(started.file, d) {
				seen[foreignGoroutine{started.function, started.short(d)}] = struct{}{}
			}
		}
	}
	c.run(look)
	return slices.SortedFunc(maps.Keys(seen), func(a, b foreignGoroutine) int {
		return cmp.Or(cmp.Compare(a.function, b.function), cmp.Compare(a.place, b.place))
	})
}

// isInStackFolder reports whether a file is in the same folder as some frame of the diagnosis's stack.
func isInStackFolder(file string, d *Diagnosis) bool {
	return slices.Contains(folders(d.Stack), filepath.Dir(file))
}

// start is the place where a goroutine was started.
type start struct{ function, file, line string }

func (s start) short(d *Diagnosis) string { return shortPath(d.Stack, s.file) + ":" + s.line }

// goroutines returns the place where each goroutine was started, by goroutine id.
func goroutines() map[string]start {
	text := make([]byte, 1<<20)
	for {
		n := runtime.Stack(text, true)
		if n < len(text) {
			text = text[:n]
			break
		}
		text = make([]byte, 2*len(text))
	}
	all := make(map[string]start)
	for record := range strings.SplitSeq(string(text), "\n\n") {
		head, _, _ := strings.Cut(record, " [")
		_, created, ok := strings.Cut(record, "\ncreated by ")
		if !ok {
			all[head] = start{}
			continue
		}
		function, place, _ := strings.Cut(created, "\n\t")
		function, _, _ = strings.Cut(function, " in goroutine ")
		place, _, _ = strings.Cut(place, " ")
		colon := max(strings.LastIndexByte(place, ':'), 0)
		all[head] = start{function, place[:colon], strings.TrimPrefix(place[colon:], ":")}
	}
	return all
}
