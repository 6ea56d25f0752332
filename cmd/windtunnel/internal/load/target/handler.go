package target

import (
	"io"
	"net/http"
	"time"
)

// handler answers every request.
type handler struct {
	requests *recorder
	queue    queue
	json     string // the body of successful answers; if empty, the text of the status
}

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	due := h.queue.enter(time.Now())
	status := h.requests.receive(r.URL.Path)
	// The server would close the connection if the body were not read.
	if _, err := io.Copy(io.Discard, r.Body); err != nil {
		return
	}
	if wait := time.Until(due); wait > 0 {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-r.Context().Done():
			return
		}
	}
	body := http.StatusText(status) + "\n"
	if h.json != "" && status == http.StatusOK {
		w.Header().Set("Content-Type", "application/json")
		body = h.json
	}
	w.WriteHeader(status)
	if _, err := io.WriteString(w, body); err == nil {
		h.requests.answer(status)
	}
}
