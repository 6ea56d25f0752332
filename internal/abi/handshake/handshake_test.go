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

func TestOnlyALaterProtocolIsRefused(t *testing.T) {
	require.NoError(t, Check(records.Log{}), "a test without the library announces nothing")
	require.NoError(t, Check(logOf(records.Protocol, strconv.Itoa(protocol))))
	require.ErrorIs(t, Check(logOf(records.Protocol, strconv.Itoa(protocol+1))), ErrOldCommand)
	require.ErrorIs(t, Check(logOf(records.Protocol, "2.1")), ErrOldCommand)
}
