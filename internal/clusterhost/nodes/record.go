package nodes

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/windtunnel/windtunnel/internal/abi/assertions"
	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/sim/overlay"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// record is what the host sees of a run, in the words of the simulator's trace: package timeline draws both. It is nil
// unless the run is described, and its methods then do nothing.
type record struct {
	c        *cluster
	events   []trace.Event // events are in the order in which the host saw them. An ID is the index plus 1.
	choices  []trace.Choice
	episodes []drawnEpisode
	windows  map[string][]window // windows are indexed by the name of the node.
	down     map[*node]bool      // down has the nodes whose end is recorded.
	latest   map[*node]int64     // latest is when each node last sent or received.

	end         int64 // end is when the test ended, or 0.
	eventsAtEnd int
}

// window is a step in which a node ran.
type window struct {
	step        uint64
	from, until time.Duration
}

// stepAt returns the step of the window that is nearest to a time. A process counts from the end of its
// initialisation, and may run a little beyond its window.
func stepAt(windows []window, at time.Duration) uint64 {
	next, _ := slices.BinarySearchFunc(windows, at, func(w window, at time.Duration) int {
		return cmp.Compare(w.until, at)
	})
	switch {
	case len(windows) == 0:
		return 0
	case next == len(windows), next > 0 && at-windows[next-1].until < windows[next].from-at:
		return windows[next-1].step
	}
	return windows[next].step
}

// world is the lane of what happens to no single node.
const world = "world"

func sinceEpoch(t int64) time.Duration { return time.Duration(t - epoch) }

// add records an event and returns its ID.
func (r *record) add(at int64, lane string, kind trace.Kind, cause uint64, text string) uint64 {
	id := uint64(len(r.events) + 1)
	r.events = append(r.events, trace.Event{
		ID: id, Step: r.c.step, At: sinceEpoch(at), Lane: lane, Kind: kind, Cause: cause, Text: text,
	})
	return id
}

// sent records that a frame leaves a node, and returns the ID of the event.
func (r *record) sent(from, to *node, f frame) uint64 {
	if r == nil || f.kind == frameTaken {
		return 0
	}
	r.latest[from] = max(r.latest[from], f.at)
	return r.add(f.at, from.name, trace.Send, 0, eventtext.Message(from.name, to.name, f.text()))
}

// granted records that a node runs until a moment, and receives the frames that arrive before it.
func (r *record) granted(n *node, frames []frame, until int64) {
	if r == nil {
		return
	}
	from := min(n.next, until)
	if len(frames) > 0 {
		from = min(from, frames[0].at)
	}
	w := window{r.c.step, sinceEpoch(max(from, n.resumed)), sinceEpoch(max(until, n.resumed))}
	r.windows[n.name] = append(r.windows[n.name], w)
	for _, f := range frames {
		text := f.text()
		if from := r.c.byAddress[f.peer]; from != nil {
			text += " from " + from.name
		}
		if f.kind != frameTaken && f.peer != hostAddress {
			r.latest[n] = max(r.latest[n], f.at, n.resumed)
			r.add(max(f.at, n.resumed), n.name, trace.Deliver, f.event, text)
		}
	}
}

// dropped records that a frame reaches no program.
func (r *record) dropped(f frame, why string) {
	if r != nil && f.event != 0 {
		sent := r.events[f.event-1]
		r.add(f.at, sent.Lane, trace.Drop, f.event, sent.Text+": "+why)
	}
}

// booted records that the program of a node starts, and runs until it waits.
func (r *record) booted(n *node) {
	if r != nil {
		r.down[n] = false
		r.windows[n.name] = append(r.windows[n.name], window{r.c.step, r.c.passed(), r.c.passed()})
		r.add(r.c.now, n.name, trace.Node, 0, string(eventtext.Boot))
	}
}

// ended records the end of a node's program, once: the host has ended it, or it has ended by itself.
func (r *record) ended(n *node, byHost bool) {
	if r == nil || r.down[n] {
		return
	}
	r.down[n] = true
	text := string(eventtext.Crash)
	if !byHost && !n.off {
		text = eventtext.ExitWith(n.code)
	}
	r.add(max(r.c.now, r.latest[n]), n.name, trace.Node, 0, text)
}

// crashedAgain records that the disk of a node has become another state of its power cut.
func (r *record) crashedAgain(n *node) {
	if r != nil {
		r.add(r.c.now, n.name, trace.Disk, 0, "goes back to the power cut, which leaves another state")
	}
}

// split records a partition that a test has asked for.
func (r *record) split(p *partition) {
	if r != nil {
		r.add(r.c.now, world, trace.Fault, 0, eventtext.Fault(eventtext.Partition, p.String()))
	}
}

// disturbed records that faults of some kinds may begin.
func (r *record) disturbed(kinds []string) {
	if r != nil {
		r.add(r.c.now, world, trace.World, 0, "faults may begin: "+strings.Join(kinds, ", "))
	}
}

// finished records that the test has ended. What follows is left out, unless another subtest begins.
func (r *record) finished() {
	if r != nil {
		r.end, r.eventsAtEnd = r.c.now, len(r.events)
	}
}

func (r *record) continued() {
	if r != nil {
		r.end = 0
	}
}

// requested records what a test has asked for, unless another event shows it.
func (r *record) requested(request control.Request) {
	if r == nil {
		return
	}
	add := func(lane string, kind trace.Kind, text string) { r.add(r.c.now, lane, kind, 0, text) }
	switch request.Action {
	case control.Heal:
		add(world, trace.Fault, string(eventtext.Heal))
	case control.Pause:
		add(request.Node, trace.Node, string(eventtext.Pause))
	case control.Resume:
		add(request.Node, trace.Node, string(eventtext.Resume))
	case control.SetClock:
		add(request.Node, trace.Fault, fmt.Sprintf("its wall clock is wrong by %v", request.By))
	case control.BreakDisk:
		add(request.Node, trace.Fault, "the test changes the faults of its disk")
	case control.Calm:
		add(world, trace.World, "all faults end")
		for i := range r.episodes {
			r.episodes[i].calm = cmp.Or(r.episodes[i].calm, r.c.now)
		}
	}
}

// asserted records that an assertion is broken, or that a node has reached what runs must reach.
func (r *record) asserted(a overlay.Assertion) {
	switch {
	case r == nil:
	case assertions.Broken(a):
		r.add(epoch+int64(a.At), a.Node, trace.Note, 0, "broken: "+a.Name)
	case a.Held && !strings.HasPrefix(a.Kind, "Always"):
		r.add(epoch+int64(a.At), a.Node, trace.Note, 0, "reached: "+a.Name)
	}
}

// complete adds the record to the result of the run.
func (r *record) complete(all *overlay.Result) {
	if r == nil {
		return
	}
	if r.end == 0 {
		r.finished()
	}
	later := slices.Clone(r.events[r.eventsAtEnd:])
	r.events = r.events[:r.eventsAtEnd]
	for _, e := range later {
		if e.Kind == trace.Log && e.At <= sinceEpoch(r.end) { // an unfinished line is recorded when its process ends
			r.add(epoch+int64(e.At), e.Lane, e.Kind, 0, e.Text)
		}
	}
	r.addFaults()
	end := r.end
	for _, e := range r.events {
		end = max(end, epoch+int64(e.At))
	}
	r.add(end, world, trace.World, 0, "the run ends")
	all.Trace, all.Choices = r.events, r.choices
	for _, taken := range [][]overlay.Taken{all.Delays, all.Events} {
		for i, t := range taken {
			taken[i].Step = stepAt(r.windows[cmp.Or(t.Node, r.c.test.name)], t.At)
		}
	}
}

// text says what a frame is.
func (f frame) text() string {
	switch f.kind {
	case frameSignal:
		return fmt.Sprintf("signal %d", f.port)
	case frameDial:
		return fmt.Sprintf("connect to port %d", f.port)
	case frameAccepted:
		return "accept"
	case frameRefused:
		return "refuse"
	case frameEnd:
		return "close"
	case frameReset:
		return "reset"
	case frameTimedOut:
		return "timeout of the connection"
	case frameUnreachable:
		return fmt.Sprintf("port %d is unreachable", f.from)
	case frameDatagram:
		return fmt.Sprintf("datagram to port %d, %s", f.port, excerpt(f.data))
	}
	return excerpt(f.data)
}

// maxExcerpt is the number of characters that a trace has of a line of a message.
const maxExcerpt = 80

// excerpt returns the first line of a message that is text, with that of its body if it has a header as in HTTP. Of
// other messages, it returns the size.
func excerpt(data []byte) string {
	head, body, _ := bytes.Cut(data, []byte("\r\n\r\n"))
	first, ok := firstLine(head)
	if !ok {
		return fmt.Sprintf("%d bytes", len(data))
	}
	first = strings.TrimPrefix(strings.TrimSuffix(first, " HTTP/1.1"), "HTTP/1.1 ")
	if line, ok := firstLine(body); ok {
		return first + ": " + line
	}
	return first
}

// firstLine returns the beginning of some data. It is not ok if that is empty, or no text.
func firstLine(data []byte) (text string, ok bool) {
	line, _, _ := bytes.Cut(data[:min(len(data), (maxExcerpt+1)*utf8.UTFMax)], []byte("\n"))
	runes := bytes.Runes(bytes.TrimSuffix(line, []byte("\r")))
	if len(runes) > maxExcerpt {
		runes = append(runes[:maxExcerpt], '…')
	}
	binary := slices.ContainsFunc(runes, func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) })
	return string(runes), len(runes) > 0 && !binary
}
