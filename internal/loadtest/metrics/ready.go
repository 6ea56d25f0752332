package metrics

import (
	"fmt"
	"net/http"
	"strings"
)

// Ready returns the handler of /readyz for the nodes of this process. It responds with 200 if every node can do its
// work or is a standby. Otherwise it responds with 503, and a line with the reason for each node that is not ready.
func Ready(nodes ...Node) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		var problems strings.Builder
		for _, n := range nodes {
			if err := n.ready(); err != nil {
				fmt.Fprintf(&problems, "%s: %v\n", n.name, err)
			}
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		if problems.Len() > 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, problems.String())
			return
		}
		fmt.Fprintln(w, "ready")
	})
}

// Alive is the handler of /healthz: a process that responds is alive.
func Alive(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprintln(w, "alive")
}
