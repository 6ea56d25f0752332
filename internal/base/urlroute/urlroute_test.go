package urlroute

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Selectors returns the query values that name a handler, and leaves out values that are data, such as IDs.
func TestSelectorsLeaveOutData(t *testing.T) {
	for url, want := range map[string][]string{
		"/?controller=Task&action=close&task_id=1": {"Task", "close"},
		"/index.php?r=post%2Fsave&password=secret": {"post/save"},
		"/deposit?account=ann&page=2&task=${task}": nil,
		"/action=close": nil,
	} {
		require.Equal(t, want, Selectors(url), url)
	}
}
