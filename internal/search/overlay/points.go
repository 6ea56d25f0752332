package overlay

import (
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// decodePoints converts the delays that a run has recorded in shared memory; a Taken is a delay that took place. The
// text of each record has the function of the point on its first line, and then the stack.
func decodePoints(points []shm.Point) []Taken {
	taken := make([]Taken, len(points))
	for i := range points {
		p := &points[i]
		lines, cut := strings.Split(string(p.Text[:p.TextLen]), "\n"), p.TextLen == shm.MaxText
		if cut && len(lines) > 1 {
			lines = lines[:len(lines)-1] // the last line was cut, and may lack digits of its line number
		}
		taken[i] = Taken{
			Delay: Delay{uint32(p.Goroutine), uint32(p.Point), Kind(p.Kind)}, At: time.Duration(p.At),
			Length: time.Duration(p.Length), Function: lines[0], Stack: parseStack(lines[1:]), Cut: cut,
			Holds: p.Holds != 0, // The delay is in Unlock, and has made a TryLock fail.
		}
	}
	return taken
}

// ParseStack reads a stack that a process has written for its parent. Each line has a function name, a tab, and the
// source position.
func ParseStack(text string) []Frame {
	return parseStack(strings.Split(strings.Trim(text, "\n"), "\n"))
}

func parseStack(lines []string) (stack []Frame) {
	for _, frame := range records.ParseStack(lines) {
		stack = append(stack, Frame(frame))
	}
	return stack
}
