package cover

import (
	"slices"
	"strconv"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/search/gotest/probe"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Watch returns an overlay with a counter for each of the given lines, which may be in test files. The instrumented
// files are written to scratch, and must exist as long as the overlay is used.
func Watch(o overlay.Overlay, lines []probe.Line, scratch string) (overlay.Overlay, *Counters, error) {
	replace, err := gotool.ReadOverlay(o.File, ".")
	if err != nil {
		return o, nil, err
	}
	placed, err := probe.Replace(replace, lines, scratch, probe.Code{
		Imports: "import " + coverIdentifier + ` "runtime"`,
		Call:    func(i int) string { return coverIdentifier + ".SeededCover(" + strconv.Itoa(i) + ")" },
	})
	if err != nil {
		return o, nil, err
	}
	counters := &Counters{}
	for _, hasProbe := range placed {
		counters.ran = append(counters.ran, !hasProbe)
	}
	o.File, err = gotool.WriteOverlay(replace, scratch)
	return o, counters, err
}

// Reached reports, for each line passed to Watch, whether a run has reached it. A line outside of any function counts
// as reached.
func (c *Counters) Reached() []bool {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.ran)
}
