package sim

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/simlib/frames"
	"github.com/windtunnel/windtunnel/internal/simlib/inspect"
)

// keyPublished begins the key of a failure in which a value has changed after core.Publish has declared it immutable.
// The value's type follows in the key.
const keyPublished = "published value changed: "

// maxPublished bounds the values that a run watches. A value is checked for changes when a newer value evicts it, or at
// the end of the run.
const maxPublished = 64

// publication is a call of core.Publish.
type publication struct {
	value  any
	digest uint64 // the hash of the value when it was published
	lane   string // the name of the task that has published it
	at     time.Duration
	site   *frames.Site // nil unless the trace is kept
}

// Published implements core.Publish.
func (e *env) Published(value any) {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	w := e.world
	if !w.config.CheckPublished || e.dead {
		return
	}
	if len(w.published) == maxPublished {
		w.published[0].check(w)
		w.published = w.published[1:]
	}
	p := publication{value: value, digest: inspect.Digest(value), lane: e.lane().Name(), at: w.now}
	if w.Keeping() { // the trace is kept, so a report can show the line
		p.site = frames.Caller(0, false)
	}
	w.published = append(w.published, p)
}

func (p publication) check(w *World) {
	if inspect.Digest(p.value) == p.digest {
		return
	}
	text := fmt.Sprintf("sim: a %T has changed since %s published it at +%v", p.value, p.lane, p.at)
	if p.site != nil {
		text += inBrackets(p.site.Place)
	}
	w.Fail(fmt.Sprintf("%s%T", keyPublished, p.value), text)
}
