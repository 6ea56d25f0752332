package manual_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The service ignores that its mail fails.
func TestTheShopNamesAHostWithoutAStandIn(t *testing.T) {
	need.Full(t)
	_, windtunnel := copyLibrary(t)
	printed := windtunnel(0, "races", "notes.yaml", "--seeds=1", "--run=bill,bill$", "--", ".")
	require.Regexp(t, `not checked: .*calls to post.test:587, which has no stand-in`, printed)
}
