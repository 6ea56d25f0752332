package library

import (
	"flag"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/loadtest/browser"
)

var page = flag.String("page", "", "the URL that TestBrowser loads")

// TestBrowser awaits each process of the browser, so that its cost counts as that of this test.
func TestBrowser(t *testing.T) {
	require.NoError(t, unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0))
	b, found := browser.Find()
	require.True(t, found)
	require.Contains(t, must(b.Text(t.Context(), *page, time.Minute)), "windtunnel")
	for err := error(nil); err == nil || err == unix.EINTR; {
		_, err = unix.Wait4(-1, nil, 0, nil)
	}
}
