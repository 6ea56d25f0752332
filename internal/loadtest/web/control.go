package web

import (
	"context"
	"crypto/subtle"
	"fmt"
	"net/http"
	"strings"
)

// Control changes the load of the job that a Page shows, and returns lines of text that describe the change. action is
// "rate", "pause" or "resume"; an empty workflow means all workflows.
type Control func(ctx context.Context, workflow, action, rate string) ([]string, error)

// keyHeader is the HTTP header with the page's secret key, which a browser takes from the fragment of the page's URL.
const keyHeader = "Windtunnel-Key"

// Allow gives the page buttons that call control. If key is not empty, only a browser that has the key gets the
// buttons.
func (p *Page) Allow(control Control, key string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.control, p.key = control, key
}

// change applies the change of load that a POST form asks for. For other HTTP methods, the status only says whether the
// client may make changes.
func (p *Page) change(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	control, key := p.control, p.key
	p.mu.Unlock()
	w.Header().Set("Cache-Control", "no-store")
	switch {
	case control == nil:
		http.Error(w, "this page cannot change its job", http.StatusNotFound)
	case new(http.CrossOriginProtection).Check(r) != nil:
		http.Error(w, "another site may not change the job", http.StatusForbidden)
	case key != "" && subtle.ConstantTimeCompare([]byte(r.Header.Get(keyHeader)), []byte(key)) != 1:
		http.Error(w, "open the page with the key that windtunnel has printed", http.StatusForbidden)
	case r.Method != http.MethodPost:
		w.WriteHeader(http.StatusNoContent)
	default:
		r.Body = http.MaxBytesReader(w, r.Body, 4<<10)
		lines, err := control(r.Context(), r.PostFormValue("workflow"), r.PostFormValue("action"),
			strings.TrimSpace(r.PostFormValue("rate")))
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		fmt.Fprintln(w, strings.Join(lines, "; "))
	}
}
