package stats

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core/wire"
)

// model is a job with several workers, a network that loses, repeats and reorders messages, the owning gate's Collector
// ("owner") and a client. It also records what was really executed, independently of these.
type model struct {
	now       time.Duration // monotonic time, shared by all participants
	config    Config
	workers   []*modelWorker
	underTest *Collector
	clock     Clock
	ended     bool

	reports []report          // in transit to the owner, unordered
	answers []func()          // in transit to a worker, unordered
	taken   map[string]bool   // "stream n" of the entries that the owner applied
	client  map[int64]*Window // the latest revision of each window that the client has received
}

type modelWorker struct {
	stream       Stream
	source       Source
	workerOutbox *Outbox
	truth        Tally             // what it executed
	position     uint64            // position in its schedule
	handed       map[uint64][]byte // what was sent under each number
	atClose      uint64            // arrivals that it had executed or skipped when its stream was first closed
	closed       bool
}

type report struct {
	worker *modelWorker
	bytes  [][]byte
}

func newModel(t *rapid.T) *model {
	m := &model{config: DefaultConfig(), taken: map[string]bool{}, client: map[int64]*Window{}}
	m.config.Held, m.config.Size = 16, rapid.SampledFrom([]time.Duration{50e6, 250e6}).Draw(t, "size")
	m.clock = NewClock(testStart, 0)
	var err error
	m.underTest, err = NewCollector("job", m.config, m.clock.At(0))
	require.NoError(t, err)
	for i := range 3 {
		w := &modelWorker{
			stream: testStream(uint32(i)), source: Source{"w", uint64(i)}, handed: map[uint64][]byte{},
		}
		if i == 2 {
			w.stream.Datacenter = "west"
		}
		require.NoError(t, m.underTest.Open(w.stream, w.source, m.clock.At(0)))
		skew := time.Duration(rapid.Int64Range(-8, 8).Draw(t, "skew s")) * time.Second
		box := DefaultOutboxConfig(w.stream, m.config)
		box.Sent, box.Unsent = 4, 3 // the bounds on the outbox's unacknowledged and unsent entries
		w.workerOutbox, err = NewOutbox(box, NewClock(testStart.Add(skew), 0), 0)
		require.NoError(t, err)
		m.workers = append(m.workers, w)
	}
	return m
}

func (m *model) worker(t *rapid.T) *modelWorker {
	return m.workers[rapid.IntRange(0, len(m.workers)-1).Draw(t, "worker")]
}

// pass lets some time pass.
func (m *model) pass(t *rapid.T) {
	m.now += rapid.SampledFrom([]time.Duration{1e6, 60e6, 250e6, 900e6, 3e9}).Draw(t, "time")
}

// sample returns an arrival that ends now. Its cause depends on the outcome and the time.
func (m *model) sample(outcome Outcome) Sample {
	s := Sample{Outcome: outcome, Latency: m.now % 977, Service: m.now % 911, SendLag: 5}
	switch outcome {
	case OK:
		s.Status, s.Followed = 200+int(m.now%3), uint32(m.now%2)
		s.BytesSent, s.BytesReceived, s.Connected, s.Reused = 100, uint64(m.now%7), uint32(m.now%2), uint32(m.now%3)
	case Failed:
		s.Status = 500
	default:
		s.Cause, s.Err, s.Resent = "no answer", errors.New("example"), uint32(m.now%2)
	}
	return s
}

func (m *model) execute(t *rapid.T) {
	w := m.worker(t)
	for range rapid.IntRange(1, 4).Draw(t, "samples") {
		w.position++
		if w.workerOutbox.finished {
			continue
		}
		s := m.sample(rapid.SampledFrom([]Outcome{OK, Failed, Unknown, NotSent}).Draw(t, "outcome"))
		w.workerOutbox.Record(m.now, s)
		w.truth.Sent(s)
	}
	if !w.workerOutbox.finished && rapid.Bool().Draw(t, "skip") {
		require.NoError(t, w.workerOutbox.Skip(m.now, CutOff, 2))
		w.truth.NotSent(CutOff, 2)
		w.position += 2
	}
	w.workerOutbox.Advance(w.position)
}

// runWithoutFaults simulates a period without faults, in which every worker records and reports each window.
func (m *model) runWithoutFaults(t *rapid.T) {
	for range rapid.IntRange(1, 12).Draw(t, "windows") {
		m.now += m.config.Size
		for _, w := range m.workers {
			if s := m.sample(OK); !w.workerOutbox.finished {
				w.position++
				w.workerOutbox.Record(m.now, s)
				w.truth.Sent(s)
			}
			w.workerOutbox.Cut(m.now)
			m.handOver(t, w, w.workerOutbox.Batch(m.now, 4), 3)
		}
		for _, r := range m.reports {
			m.applyAll(t, r)
		}
		m.reports = nil
	}
}

// cut makes a worker turn its counts into entries, in one of three ways.
func (m *model) cut(t *rapid.T) {
	w := m.worker(t)
	switch rapid.IntRange(0, 9).Draw(t, "how") {
	case 0:
		w.workerOutbox.Finish(m.now)
	case 1, 2, 3:
		w.workerOutbox.Flush(m.now)
	default:
		w.workerOutbox.Cut(m.now)
	}
}

func (m *model) send(t *rapid.T) {
	w := m.worker(t)
	could := w.workerOutbox.Sendable(m.now)
	batch := w.workerOutbox.Batch(m.now, rapid.IntRange(1, 6).Draw(t, "limit"))
	require.Equal(t, could, batch != nil)
	outcome := rapid.IntRange(0, 4).Draw(t, "0 not delivered, 1 lost, 2 twice, else once")
	m.handOver(t, w, batch, outcome)
}

// handOver gives a batch to the network. outcome is 0 if it is certainly not delivered, 1 if it is lost, 2 if it
// arrives twice, and otherwise it arrives once.
func (m *model) handOver(t require.TestingT, w *modelWorker, batch []*Entry, outcome int) {
	if batch == nil {
		return
	}
	r := report{worker: w}
	for _, e := range batch {
		require.NoError(t, e.Validate())
		b := wire.Marshal(e)
		if outcome != 0 {
			if was, ok := w.handed[e.N]; ok {
				require.Equal(t, was, b, "entry %d of %v changed after it was sent", e.N, w.stream)
			}
			w.handed[e.N] = b
		}
		r.bytes = append(r.bytes, b)
	}
	w.workerOutbox.Settle(outcome == 0) // the argument says that the batch was certainly not delivered
	switch outcome {
	case 0, 1:
	case 2:
		m.reports = append(m.reports, r, r)
	default:
		m.reports = append(m.reports, r)
	}
	require.LessOrEqual(t, len(w.workerOutbox.sent), 4)
	require.LessOrEqual(t, len(w.workerOutbox.unsent), 3)
}

func (m *model) arrive(t *rapid.T) {
	if len(m.reports) == 0 {
		return
	}
	i := rapid.IntRange(0, len(m.reports)-1).Draw(t, "report")
	r := m.reports[i]
	m.reports = slices.Delete(m.reports, i, i+1)
	m.applyAll(t, r)
}

// applyAll plays the owner: it applies a report, and responds with an acknowledgement (Durable) or a request to resend
// (Want).
func (m *model) applyAll(t require.TestingT, r report) {
	w := r.worker
	for _, b := range r.bytes {
		var e Entry
		require.NoError(t, wire.Unmarshal(b, &e))
		got := m.underTest.Apply(&e, w.source, m.clock.At(m.now))
		key := fmt.Sprint(e.Stream, " ", e.N)
		if got.Result.Taken() {
			require.False(t, m.taken[key], "%v %d was taken twice", e.Stream, e.N)
			m.taken[key] = true
		}
		switch got.Result {
		case RefusedMalformed, RefusedBroken, RefusedForeign, RefusedUnknown:
			t.Errorf("%v: %v", got.Result, got.Err)
			t.FailNow()
		case RefusedClosed:
			m.answers = append(m.answers, func() { m.closed(t, w) })
		case Gap:
			m.answers = append(m.answers, func() { w.workerOutbox.Want(got.Next) })
		default:
			mark := got.Next - 1
			m.answers = append(m.answers, func() { require.NoError(t, w.workerOutbox.Durable(m.now, mark)) })
		}
	}
}

// closed plays a worker that learns that the owner has closed its stream: it stops, and reports its final count.
func (m *model) closed(t require.TestingT, w *modelWorker) {
	w.workerOutbox.Finish(m.now) // the load stops
	w.workerOutbox.Close()
	require.NoError(t, m.underTest.Answer(w.workerOutbox.Statement(), w.source))
}

func (m *model) answer(t *rapid.T) {
	if len(m.answers) == 0 {
		return
	}
	i := rapid.IntRange(0, len(m.answers)-1).Draw(t, "answer")
	if rapid.IntRange(0, 3).Draw(t, "0 loses it") != 0 {
		m.answers[i]()
	}
	m.answers = slices.Delete(m.answers, i, i+1)
}

// sendProgressHint tells the owner that a datacenter is alive, or that it has sent all entries up to some window.
func (m *model) sendProgressHint(t *rapid.T) {
	k := m.config.Index(m.clock.At(m.now)) + rapid.Int64Range(-6, 40).Draw(t, "through")
	datacenter := rapid.SampledFrom([]string{"east", "west"}).Draw(t, "datacenter")
	if rapid.IntRange(0, 3).Draw(t, "0 means only alive") == 0 {
		m.underTest.Heard(datacenter, m.clock.At(m.now))
	} else {
		m.underTest.Complete(datacenter, k, m.clock.At(m.now))
	}
	require.LessOrEqual(t, m.underTest.closedThrough, m.config.Index(m.clock.At(m.now).Add(m.config.MaximumAge)))
}

// push sends the windows that the owner has closed to the client: none may be lost, because no later revision would
// replace it. Sometimes the owner then drops the windows that it need not keep.
func (m *model) push(t *rapid.T) {
	pending := m.underTest.HasPending(m.clock.At(m.now))
	windows := m.underTest.TakeClosed(m.clock.At(m.now))
	require.Equal(t, pending, len(windows) > 0)
	m.giveToClient(t, windows)
	if rapid.Bool().Draw(t, "drop") {
		m.underTest.Drop(m.clock.At(m.now))
	}
}

// giveToClient gives windows to the client, and checks that no revision is skipped.
func (m *model) giveToClient(t require.TestingT, windows []*Window) {
	for _, w := range windows {
		if before := m.client[w.K]; before != nil {
			require.Equal(t, before.Revision+1, w.Revision, "window %d", w.K)
		} else {
			require.EqualValues(t, 1, w.Revision)
		}
		m.client[w.K] = w
		m.underTest.Logged(w.K, w.Revision) // the push is now in the gate's log
	}
	require.True(t, slices.IsSortedFunc(windows, func(a, b *Window) int { return int(a.K - b.K) }))
	require.LessOrEqual(t, len(m.underTest.held), 16)
}

func (m *model) closeOne(t *rapid.T) {
	if rapid.IntRange(0, 5).Draw(t, "0 closes") == 0 {
		w := m.worker(t)
		if !w.closed {
			w.closed, w.atClose = true, w.truth.Counts.Planned()
		}
		_, err := m.underTest.Close(w.stream, Due{Arrivals: w.position}, m.clock.At(m.now))
		require.NoError(t, err)
	}
}

func (m *model) end(t *rapid.T) {
	if rapid.IntRange(0, 9).Draw(t, "0 ends") == 0 {
		m.underTest.End(m.clock.At(m.now))
		m.ended = true
	}
}

// deliverAll delivers every message until nothing is left to do. It must finish within a bounded number of rounds.
func (m *model) deliverAll(t require.TestingT) {
	for round := 0; ; round++ {
		require.Less(t, round, 200, "the protocol does not come to an end")
		m.now += 2100 * time.Millisecond
		done := true
		for _, w := range m.workers {
			w.workerOutbox.Finish(m.now)
			done = done && w.workerOutbox.Done()
			m.handOver(t, w, w.workerOutbox.Batch(m.now, 100), 3)
		}
		if done {
			return
		}
		for _, r := range m.reports {
			m.applyAll(t, r)
		}
		m.reports = nil
		for _, a := range m.answers {
			a()
		}
		m.answers = nil
	}
}
