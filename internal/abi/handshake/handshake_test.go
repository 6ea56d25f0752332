package handshake

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/records"
)

func logOf(kind records.Kind, name string) records.Log {
	return records.Log{Entries: []records.Entry{{Kind: kind, Name: name}}}
}

// The library in a test binary announces its protocol version. The command refuses only a version that is newer than
// its own, or that it cannot parse.
func TestOnlyALaterProtocolIsRefused(t *testing.T) {
	require.NoError(t, Check(records.Log{}), "a test without the library announces nothing")
	require.NoError(t, Check(logOf(records.Protocol, strconv.Itoa(protocol))))
	require.ErrorIs(t, Check(logOf(records.Protocol, strconv.Itoa(protocol+1))), ErrOldCommand)
	require.ErrorIs(t, Check(logOf(records.Protocol, "2.1")), ErrOldCommand)
}
