package target

import (
	"context"
	"io"
	"net/http"
	"time"
)

// handler responds to every request to the built-in test server.
type handler struct {
	requests *recorder    // counts requests and responses, and chooses each status
	queue    queue        // decides when each response is due
	json     string       // the body of successful responses; if empty, the text of the status
	shop     http.Handler // if not nil, this demo shop writes the responses instead
}

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	due := h.queue.enter(time.Now())
	status := h.requests.receive(r.URL.Path)
	if h.shop != nil && status == http.StatusOK {
		answer := statusWriter{ResponseWriter: w, status: http.StatusOK}
		if sleep(r.Context(), time.Until(due)) {
			h.shop.ServeHTTP(&answer, r)
		}
		if r.Context().Err() == nil {
			h.requests.countResponse(answer.status)
		}
		return
	}
	// The server would close the connection if the body were not read.
	if _, err := io.Copy(io.Discard, r.Body); err != nil || !sleep(r.Context(), time.Until(due)) {
		return
	}
	body := http.StatusText(status) + "\n"
	if h.json != "" && status == http.StatusOK {
		w.Header().Set("Content-Type", "application/json")
		body = h.json
	}
	w.WriteHeader(status)
	if _, err := io.WriteString(w, body); err == nil {
		h.requests.countResponse(status)
	}
}

// sleep waits, and returns false if ctx has ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return true
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// statusWriter notes the status of a response.
type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}
