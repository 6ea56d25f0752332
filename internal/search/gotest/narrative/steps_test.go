package narrative

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// script builds the log of a run.
type script struct {
	overlay.Result
	points map[uint32]uint32 // by goroutine: the number of points that it has passed
}

// addLockOp adds an operation that locks an object. lines is its stack, the innermost frame first.
func (s *script) addLockOp(action shm.Action, goroutine uint32, object uint64, lines ...overlay.Frame) {
	if s.points == nil {
		s.points, s.Stacks = map[uint32]uint32{}, map[uint32]overlay.Taken{}
	}
	var point overlay.Taken
	point.Delay = overlay.Delay{Goroutine: goroutine, Point: s.points[goroutine] + 1, Kind: overlay.Yield}
	point.Stack = append([]overlay.Frame{{Function: "sync.(*Mutex).Lock", File: "/go/src/sync/mutex.go"}}, lines...)
	stack := uint32(lines[len(lines)-1].Line)
	s.Stacks[stack] = point
	s.Operations = append(s.Operations, shm.Operation{
		Action: action, Goroutine: goroutine, Point: point.Point, Stack: stack, Objects: [4]uint64{object},
	})
	if action == shm.IsDelayed {
		s.Delays = append(s.Delays, point)
	} else {
		s.points[goroutine]++
	}
}

// productFrame returns a frame in the product code of the module under test.
func productFrame(function string, line int) overlay.Frame {
	return overlay.Frame{Function: "example.com/m/queue." + function, File: "/m/queue/q.go", Line: line}
}

// listed returns each step as its goroutine, line and notes.
func listed(steps []Step) (lines []string) {
	for _, s := range steps {
		lines = append(lines, strings.TrimSpace(fmt.Sprint(s.Goroutine, " ", s.Line, " ", strings.Join(s.Notes, "; "))))
	}
	return lines
}

// In the failing run the reader is delayed and never continues, so only the passing run shows which lock it would have
// taken.
func TestOvertakingOperationIsFoundAmongTheStepsOfAPollingLibrary(t *testing.T) {
	const reader, poller, closer = 1, 2, 3
	library := func(function string, line int) overlay.Frame {
		return overlay.Frame{Function: "example.com/lib." + function, File: "/cache/lib@v1/lib.go", Line: line}
	}
	var failing, passing script
	failing.addLockOp(shm.IsDelayed, reader, 1, productFrame("read", 10))
	for i := range 20000 {
		failing.addLockOp(shm.Performs, poller, 7, library("poll", 100+i%3))
		if i == 10000 {
			failing.addLockOp(shm.Performs, closer, 2, library("Close", 5), productFrame("stop", 30))
		}
	}
	passing.addLockOp(shm.Performs, reader, 1, productFrame("read", 10))
	passing.addLockOp(shm.Performs, reader, 2, library("Get", 6), productFrame("read", 11))
	passing.addLockOp(shm.Performs, closer, 2, library("Close", 5), productFrame("stop", 30))

	a := newNarrator().narrate(failing.Result, nil)
	a.Compare(passing.Result)
	require.Equal(t, []string{"read 10 DELAYED before it", "stop 30 sync.(*Mutex).Lock below lib.Close; OVERTAKES"},
		listed(a.Steps))
	require.Equal(t, []string{
		"read 10", "read 11 sync.(*Mutex).Lock below lib.Get", "stop 30 sync.(*Mutex).Lock below lib.Close",
	}, listed(a.Passing.Steps))
}

func TestOriginOfFiles(t *testing.T) {
	for file, want := range map[string]Origin{
		"/m/queue/q.go": Product, "/m/queue/q_test.go": Test, "/m/vendor/a/a.go": Dependency, "/m2/a.go": Dependency,
		"/go/src/sync/mutex.go": "", "": "",
	} {
		require.Equal(t, want, OriginOf(newNarrator().Package, file), file)
	}
}

// channel adds a built-in channel operation.
func (s *script) channel(goroutine uint32, object uint64, lines ...overlay.Frame) {
	s.addLockOp(shm.Performs, goroutine, object, lines...)
	s.Stacks[uint32(lines[len(lines)-1].Line)] = overlay.Taken{Stack: lines}
}

func TestASelectWithOneCaseShowsTheBranchThatItTook(t *testing.T) {
	file := filepath.Join(t.TempDir(), "poll.go")
	const source = "package p\nfunc poll() {\nselect {\ncase <-c:\na.Lock()\ndefault:\nb.Lock()\n}\nd.Lock()\n}\n"
	require.NoError(t, os.WriteFile(file, []byte(source), 0o600))
	for next, want := range map[int]string{5: "case <-c:", 7: "default:", 9: "select { <-c | default }"} {
		var s script
		s.channel(1, 1, overlay.Frame{Function: "p.poll", File: file, Line: 4})
		s.addLockOp(shm.Performs, 1, 2, overlay.Frame{Function: "p.poll", File: file, Line: next})
		story := newNarrator().storyteller(s.Result)
		place, _ := story.placeOfEvent(story.timeline(s.Result).events[0])
		require.Equal(t, want, place.Text)
	}
}

func TestTestCodeThatLeadsToAnOvertakingOperationIsShown(t *testing.T) {
	const reader, handler, bystander, relay, closer = 1, 2, 3, 4, 5
	inTest := func(line int) overlay.Frame {
		return overlay.Frame{Function: "example.com/m/queue.handle", File: "/m/queue/q_test.go", Line: line}
	}
	var s script
	s.addLockOp(shm.Blocks, closer, 9, productFrame("stop", 29))
	s.addLockOp(shm.IsDelayed, reader, 1, productFrame("read", 10))
	s.channel(handler, 2, productFrame("send", 40), inTest(7), productFrame("serve", 50))
	s.channel(bystander, 3, productFrame("send", 40), inTest(8), productFrame("serve", 51))
	s.channel(relay, 2, productFrame("relay", 60))
	s.Operations = append(s.Operations, shm.Operation{Action: shm.IsWoken, Goroutine: closer, Waker: relay},
		shm.Operation{Action: shm.Runs, Goroutine: closer})
	s.addLockOp(shm.Performs, closer, 1, productFrame("stop", 30))
	steps := strings.Join(listed(newNarrator().narrate(s.Result, nil).Steps), "\n")
	require.Regexp(t, ` 7 in the test; leads to the next line\n\S+ 40 (?s:.*)30 OVERTAKES`, steps)
	require.NotContains(t, steps, " 8 ")
}
