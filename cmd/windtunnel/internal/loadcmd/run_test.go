package loadcmd

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// A submission is repeated until a gate accepts or refuses it. Only the context, which --connect sets, ends the
// attempts; their number is not limited.
func TestASubmissionIsRepeatedUntilItIsDecided(t *testing.T) {
	for name, c := range map[string]struct {
		last  error // the result of the last attempt
		tries int
	}{
		"accepted": {nil, 4}, "refused": {rpc.Errorf(rpc.Invalid, "no"), 4},
		"without a permission": {core.ErrRefused, 4}, "too late": {errors.New("unreachable"), 6},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		tries := 0
		_, mayBeAccepted, err := untilDecided(ctx, func() (protocol.Submitted, error) {
			tries++
			switch tries {
			case 2:
				return protocol.Submitted{}, &rpc.CallError{Cause: context.DeadlineExceeded}
			case 4:
				if c.tries == 4 {
					return protocol.Submitted{}, c.last
				}
			case 6:
				cancel()
				return protocol.Submitted{}, c.last
			}
			return protocol.Submitted{}, errors.New("connection refused")
		})
		cancel()
		require.Equal(t, c.last, err, name)
		require.Equal(t, c.tries, tries, name)
		require.Equal(t, name != "accepted" && name != "refused", mayBeAccepted, name)
	}
}
