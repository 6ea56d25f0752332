package nodecmd

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/logqueue"
)

// decisionHandler writes authorization decisions to a log of their own. Refusals also go to the node's log. A refused
// peer retries, so the same refusal is logged once a minute. Any other warning is logged a few times a minute.
type decisionHandler struct {
	log, decisions slog.Handler // decisions is nil without a file
	refusals       *refusals
}

// refusals remembers which refusals and other warnings were logged.
type refusals struct {
	mu   sync.Mutex
	last map[[sha256.Size]byte]*refusal // by a hash of the text, which an untrusted peer can make long
}

// refusal counts the occurrences of one refusal or other warning.
type refusal struct {
	at      time.Time // when the warning was first logged in this interval
	logged  int       // times logged in this interval
	omitted int       // times suppressed in this interval
}

const (
	refusalInterval = time.Minute
	maxRepeats      = 3      // times that a warning is logged in an interval; a repeat may be a new short outage
	maxRefusals     = 10_000 // remembered warnings; beyond this number they are forgotten, and logged again
)

// admit reports whether a warning is to be logged, and how many equal warnings were omitted before.
func (r *refusals) admit(record slog.Record) (omitted int, ok bool) {
	sum, limit := sha256.New(), maxRepeats
	if record.Message == core.DecisionMessage {
		limit = 1
	}
	_, _ = io.WriteString(sum, record.Message+"\n")
	record.Attrs(func(a slog.Attr) bool {
		_, _ = io.WriteString(sum, a.String()+"\n")
		return true
	})
	key := [sha256.Size]byte(sum.Sum(nil))
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.last[key]
	if before != nil && record.Time.Sub(before.at) < refusalInterval {
		if before.logged < limit {
			before.logged++
			return 0, true
		}
		before.omitted++
		return 0, false
	}
	if before != nil {
		omitted = before.omitted
	}
	if r.last == nil || len(r.last) >= maxRefusals {
		r.last = map[[sha256.Size]byte]*refusal{}
	}
	r.last[key] = &refusal{at: record.Time, logged: 1}
	return omitted, true
}

// Enabled implements slog.Handler.
func (d decisionHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return d.log.Enabled(ctx, level) || d.decisions != nil && d.decisions.Enabled(ctx, level)
}

// Handle implements slog.Handler.
func (d decisionHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn {
		omitted, ok := d.refusals.admit(r)
		if !ok {
			return nil
		}
		if omitted > 0 {
			r = r.Clone()
			r.AddAttrs(slog.Int("omitted", omitted))
		}
	}
	if r.Message == core.DecisionMessage {
		if d.decisions != nil {
			_ = d.decisions.Handle(ctx, r.Clone()) // only queues the record
		}
		if r.Level < slog.LevelWarn {
			return nil
		}
	}
	if !d.log.Enabled(ctx, r.Level) {
		return nil
	}
	return d.log.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (d decisionHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return d.with(func(h slog.Handler) slog.Handler { return h.WithAttrs(attrs) })
}

// WithGroup implements slog.Handler.
func (d decisionHandler) WithGroup(name string) slog.Handler {
	return d.with(func(h slog.Handler) slog.Handler { return h.WithGroup(name) })
}

func (d decisionHandler) with(change func(slog.Handler) slog.Handler) slog.Handler {
	d.log = change(d.log)
	if d.decisions != nil {
		d.decisions = change(d.decisions)
	}
	return d
}

// logger returns the logger of a node, and a function that closes its log of decisions.
func (n *nodeFlags) logger(c *remote.Process) (*slog.Logger, func(), error) {
	handler := decisionHandler{log: nodeLogger(c, n.Verbose).Handler(), refusals: &refusals{}}
	if n.Decisions == "" {
		return slog.New(handler), func() {}, nil
	}
	file, err := os.OpenFile(n.Decisions, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, nil, exitcode.With(exitcode.Usage, fmt.Errorf("--decisions: %w", err))
	}
	var flush func()
	handler.decisions, flush = queueDecisions(file, slog.New(handler.log))
	return slog.New(handler), func() {
		flush()
		go file.Close() // in the background, because Close would wait for a write that hangs
	}, nil
}

// queueDecisions returns the handler for a file of authorization decisions. A full or hanging disk must not stop the
// node, so records may be dropped. The file then gets a record that says how many are missing.
func queueDecisions(file io.Writer, log *slog.Logger) (_ slog.Handler, flush func()) {
	queue := &logqueue.Queue{}
	return slog.NewJSONHandler(queue.Writer(&decisionFile{file: file, log: log}, func(dropped int) string {
		var line strings.Builder
		slog.New(slog.NewJSONHandler(&line, nil)).Error("decisions are missing", "dropped", dropped)
		return line.String()
	}), nil), queue.Flush
}

// decisionFile writes to the file of decisions, and logs the first of several failed writes in a row.
type decisionFile struct {
	file    io.Writer
	log     *slog.Logger
	failing bool
}

func (f *decisionFile) Write(line []byte) (int, error) {
	n, err := f.file.Write(line)
	if err != nil && !f.failing {
		f.log.Error("--decisions cannot be written: decisions are missing in it", "error", err)
	}
	f.failing = err != nil
	return n, err
}

// nodeLogger returns the logger for a node in its own process, whose operator reads its messages.
func nodeLogger(c *remote.Process, verbose bool) *slog.Logger {
	level := slog.LevelInfo
	if verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(c.Err, &slog.HandlerOptions{Level: level}))
}
