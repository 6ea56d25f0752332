package program

import (
	"path"
	"strconv"
	"strings"
)

// Goroutine is a goroutine in a dump of the runtime.
type Goroutine struct {
	ID     int
	Parent int    // the goroutine that has started it; 0 for a timer
	Bubble int    // the id of the goroutine's synctest bubble; 0 outside of any
	State  string // such as "chan send"
	File   string // the file of its innermost call
	Line   int
	// Creator is the function that has started it, and Origin is the file and line of that go statement.
	Creator, Origin string
	Stack           string // its part of the dump
}

// Goroutines reads what runtime.Stack has written. It uses no regular expression, whose locks would be scheduling
// points.
func Goroutines(dump string) (all []Goroutine) {
	for stack := range strings.SplitSeq(strings.TrimSpace(dump), "\n\n") {
		header, calls, _ := strings.Cut(stack, "\n")
		g := Goroutine{ID: numberAfter(header, "goroutine "), Bubble: numberAfter(header, "synctest bubble ")}
		_, state, ok := strings.Cut(header, " [")
		if !ok || g.ID == 0 {
			continue
		}
		g.State, g.Stack = strings.TrimSpace(state[:strings.IndexAny(state+"]", ",(]")]), stack
		g.File, g.Line = firstPlace(calls)
		if _, created, ok := strings.Cut(calls, "\ncreated by "); ok {
			file, line := firstPlace(created)
			g.Creator = created[:strings.IndexAny(created+"\n", " \n")]
			g.Parent, g.Origin = numberAfter(created, " in goroutine "), path.Base(file)+":"+strconv.Itoa(line)
		}
		all = append(all, g)
	}
	return all
}

// numberAfter returns the number that follows the first occurrence of a prefix, or 0.
func numberAfter(text, prefix string) int {
	_, rest, _ := strings.Cut(text, prefix)
	number, _ := strconv.Atoi(rest[:len(rest)-len(strings.TrimLeft(rest, digits))]) // 0 without digits
	return number
}

// firstPlace returns the file and the line of the first frame of a stack.
func firstPlace(stack string) (file string, line int) {
	_, place, _ := strings.Cut(stack, "\n\t")
	place, _, _ = strings.Cut(place, "\n")
	at := max(strings.LastIndexByte(place, ':'), 0)
	return place[:at], numberAfter(place[at:], ":")
}

// WaitsForMutex reports whether only an Unlock can let the goroutine continue.
func (g Goroutine) WaitsForMutex() bool { return strings.Contains(g.State, "Mutex.") }

// MakesCalls reports whether package sim/ops has started the goroutine, to call the methods of the type under test.
func (g Goroutine) MakesCalls() bool {
	file, _, _ := strings.Cut(g.Origin, ":")
	return Internal(g.Creator, file) // whether the function belongs to the harness of sim/ops
}

// Name names the goroutine by its start and its state.
func (g Goroutine) Name() string {
	return "the goroutine that " + path.Base(g.Creator) + " has started at " + g.Origin + " (" + g.State + ")"
}
