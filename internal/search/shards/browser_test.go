package shards

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/browser"
)

// The script in testdata/reader.html operates the merged HTML report as a user would, and sends what it has seen to
// /seen. The server serves no other file of the report's folder, so the report must be self-contained.
func TestThePageWorksInABrowser(t *testing.T) {
	need.RealTime(t)
	chromium, found := browser.Find()
	need.Installed(t, "Chromium", found)
	const markup = `</script></pre><b id="injected">&amp; "{{.}}"</b> <!--`
	bugs := []sampleBug{{test: markup, key: "z " + markup, message: markup, invariant: true, until: 1, runs: 999}}
	for i := range 499 {
		bug := sampleBugs[1+i%2]
		bug.key, bug.from, bug.runs = fmt.Sprintf("shop_test.go:%d", 1000+i), 1, 1+i
		bugs = append(bugs, bug)
	}
	// Merge only the first of the two shards of a nightly search.
	merged := mergeInto(t, t.TempDir(), sampleNight(t, 1, &Merged{}, bugs)[0])
	page := pageText(t, merged.folder)
	require.Less(t, len(page), 2<<20, "the diagrams share their scripts")
	if need.Record() != "" { // the folder that the flag -record names
		require.NoError(t, os.WriteFile(filepath.Join(need.Record(), "large.html"), []byte(page), 0o600))
	}

	seen, finished := make(chan string, 1), make(chan struct{})
	routes := http.NewServeMux()
	routes.HandleFunc("/reader", func(w http.ResponseWriter, r *http.Request) {
		http.ServeFile(w, r, filepath.Join("testdata", "reader.html"))
	})
	routes.HandleFunc("/report", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) })
	routes.HandleFunc("/seen", func(_ http.ResponseWriter, r *http.Request) {
		seen <- r.FormValue("text")
		close(finished)
	})
	routes.HandleFunc("/wait", func(_ http.ResponseWriter, r *http.Request) { // The browser ends when this is loaded.
		select {
		case <-finished:
		case <-r.Context().Done():
		}
	})
	server := httptest.NewServer(routes)
	defer server.Close()
	_, err := chromium.Text(t.Context(), server.URL+"/reader", 5*time.Minute)
	require.NoError(t, err)
	require.Len(t, seen, 1, "the script in reader.html has not finished")
	require.Equal(t, `verdict: Failed
missing: shard 2/2 is missing (test ./..., base seed 1)
results: failed, never reached, never reached, held so far, held so far
at first: 50
accepted: 249
all: 500
filtered: 1
cause: `+markup+`
diagram: `+markup+`
commands: replay, verify, bisect
injected: false
highest rate: 100 %
linked: true
too wide at 1200: false
too wide at 360: false
`, <-seen)
}
