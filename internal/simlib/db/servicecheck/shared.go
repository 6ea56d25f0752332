package servicecheck

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// sharedKey identifies some serial runs, which send the requests of a group one by one. A separate process makes them
// once, and all runs of a search share the result. The key also tells that process what to do.
type sharedKey struct {
	Plans  []Plan
	Unread []string      // the tables whose rows are only counted; see dbstate.Reader.Unread
	Quiet  time.Duration // unless it is 0, how long the data must stay unchanged before it is read; see readAtRest
}

// sharedResult has the shared serial runs, and the names of the test's requests in the process that has made them.
type sharedResult struct {
	Requests []string
	Runs     []equivalence.Run
}

// errNotShared says that there is no shared run: it is too large, it has failed, or it had other requests.
var errNotShared = fmt.Errorf("a serial run has failed, or its data exceeds %d MiB", control.MaxShared>>20)

// getShared asks the host for the run of plans[index]. The runs of all the plans are made in one cluster.
func (c *Check) getShared(plans []Plan, index int) (equivalence.Run, error) {
	key, _ := json.Marshal(sharedKey{plans, c.Data.Unread(), c.quiet}) // Encoding plain values cannot fail.
	reply := c.Host.Do(control.Request{
		Action: control.GetShared, Shared: &control.Shared{Test: c.Host.T.Name(), Key: string(key)},
	})
	var result sharedResult
	if reply.Absent || json.Unmarshal(reply.Output, &result) != nil || len(result.Runs) < len(plans) ||
		!slices.Equal(result.Requests, c.requestNames()) {
		return equivalence.Run{}, errNotShared
	}
	return result.Runs[index], nil
}

// computeShared makes the serial runs for which the host has started this process, writes them to task.File, and ends
// the test. The host reads only that file, and ignores whether the test fails.
func (c *Check) computeShared(task control.SharedTask) {
	var key sharedKey
	if task.Test != c.Host.T.Name() || json.Unmarshal([]byte(task.Key), &key) != nil ||
		slices.ContainsFunc(key.Plans[0].Order, func(i int) bool { return i >= len(c.Requests) }) {
		c.Host.T.FailNow()
	}
	c.setReporting(control.Mute) // leaves the SQL statements of these runs out of reports
	c.Data.SetUnread(key.Unread)
	c.quiet = key.Quiet
	text, err := json.Marshal(sharedResult{c.requestNames(), c.execute(key.Plans)})
	if err == nil && len(text) <= control.MaxShared {
		_ = os.WriteFile(task.File, text, 0o600) // Without the file, each run makes serial runs of its own.
	}
	c.Host.T.FailNow()
}
