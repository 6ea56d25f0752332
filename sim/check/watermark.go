package check

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Watermark records the current value of a quantity, such as the length of a queue or the delay of a message,
// and the run keeps the largest one. It shows how close the runs came to a bound. Include the unit in the name.
func (r *Run) Watermark(name string, value int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known, ok := r.watermarks[name]; ok && known >= value {
		return
	}
	if r.watermarks == nil {
		r.watermarks = make(map[string]int64)
	}
	r.watermarks[name] = value
}

// sortedWatermarks returns the watermarks, sorted by name. The caller holds the lock.
func (r *Run) sortedWatermarks() []explore.Watermark {
	var all []explore.Watermark
	for name, value := range r.watermarks {
		all = append(all, explore.Watermark{Name: name, Value: value})
	}
	slices.SortFunc(all, func(a, b explore.Watermark) int { return strings.Compare(a.Name, b.Name) })
	return all
}
