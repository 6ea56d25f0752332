package sim

import (
	"bytes"
	"context"
	"log/slog"
	"strconv"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/base/eventtext"
)

// logHandler adds a node's log lines to the trace, in order with its events. The trace already has the node,
// task, step and virtual time. Logging costs nothing while the trace is not kept.
type logHandler struct {
	env   *env
	attrs func(slog.Handler) slog.Handler // what With and WithGroup added; nil if nothing
}

func (h *logHandler) Enabled(context.Context, slog.Level) bool {
	h.env.world.checkCaller()
	return h.env.world.trace.Keeping() && !h.env.dead // Keeping: the trace's events are stored, not only hashed
}

func (h *logHandler) Handle(ctx context.Context, record slog.Record) error {
	// In a build with -race, hide the simulator's own accesses from the race detector.
	if detector.Built {
		defer detector.Hide().Restore()
	}
	h.env.checkAlive()
	var line bytes.Buffer
	text := eventtext.NewLogHandler(&line)
	if h.attrs != nil {
		text = h.attrs(text)
	}
	if err := text.Handle(ctx, record); err != nil {
		return err
	}
	w := h.env.world
	w.trace.Log(w.step, w.now, h.env.lane(), w.event, string(bytes.TrimSpace(line.Bytes())))
	if w.recordsSites() {
		w.callSites.add(w.current, "logs "+strconv.Quote(record.Message))
	}
	return nil
}

func (h *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return h.with(func(text slog.Handler) slog.Handler { return text.WithAttrs(attrs) })
}

func (h *logHandler) WithGroup(name string) slog.Handler {
	return h.with(func(text slog.Handler) slog.Handler { return text.WithGroup(name) })
}

func (h *logHandler) with(add func(slog.Handler) slog.Handler) slog.Handler {
	before := h.attrs
	return &logHandler{env: h.env, attrs: func(text slog.Handler) slog.Handler {
		if before != nil {
			text = before(text)
		}
		return add(text)
	}}
}
