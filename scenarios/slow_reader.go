package scenarios

import (
	"context"
	"maps"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// slowReader is a subscription that cannot keep up with its session. In place of some pushes it gets gaps: summaries of
// the pushes that were dropped. Pushes and gaps together must still give it all counts, the latest state and the latest
// results.
type slowReader struct {
	stage     *Stage
	env       core.Env
	session   *client.Session
	windows   map[int64]protocol.WindowCounts // by the number of the window
	revisions map[string]uint64               // each workflow's latest result; the job's is under ""
	state     protocol.JobState
	forgets   bool // some gap had only its push numbers, and no window counts
}

// readerDelay is how long a slowReader takes for a push of windows.
const readerDelay = time.Second

// readSlowly subscribes a slowReader to a session that has received nothing yet.
func (s *Stage) readSlowly(env core.Env, session *client.Session) *slowReader {
	r := &slowReader{
		stage: s, env: env, session: session,
		windows: map[int64]protocol.WindowCounts{}, revisions: map[string]uint64{},
	}
	s.subscribe(session, "slow", client.Callbacks{
		Windows: func(windows []stats.Window) {
			for i := range windows {
				r.take(protocol.CountsOf(&windows[i]))
			}
			_ = env.Sleep(context.Background(), readerDelay) // the sleep continues while the client shuts down
		},
		Gap: func(gap protocol.Gap) {
			r.forgets = r.forgets || len(gap.Windows) == 0
			for _, w := range gap.Windows {
				r.take(w)
			}
		},
		Status: func(status protocol.JobStatus) { r.state = status.State },
		Result: func(result protocol.WorkflowResult) { r.revisions[result.Workflow] = result.Revision },
		Final:  func(result protocol.JobResult) { r.revisions[""] = result.Revision },
	})
	return r
}

func (r *slowReader) take(w protocol.WindowCounts) {
	if w.Revision > r.windows[w.K].Revision { // K is the number of the window
		r.windows[w.K] = w
	}
}

// check waits until the queue of a closed session must be empty, and compares what has arrived with the session.
func (r *slowReader) check() {
	_ = r.env.Sleep(context.Background(), (slowQueue+2)*readerDelay)
	books := r.session.Books() // what the session has accumulated from all pushes
	revisions, windows := map[string]uint64{}, map[int64]protocol.WindowCounts{}
	for name, result := range books.Result {
		revisions[name] = result.Revision
	}
	if books.Final != nil {
		revisions[""] = books.Final.Revision
	}
	for _, w := range books.Windows() {
		windows[w.K] = w
	}
	if r.state != books.Status.State || !maps.Equal(r.revisions, revisions) {
		r.stage.Run.Errorf("a slow callback got the state %v and the results %v of job %s, its session %v and %v",
			r.state, r.revisions, r.session.Job(), books.Status.State, revisions)
	}
	if !r.forgets && !maps.Equal(r.windows, windows) {
		r.stage.Run.Errorf("a slow callback got the counts of %d windows of job %s, which are not its session's %d",
			len(r.windows), r.session.Job(), len(windows))
	}
}

// slowQueue is the client.Config.Queue of a slowReader.
const slowQueue = 3
