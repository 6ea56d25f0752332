package raftstore

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAFullStateStillFitsIntoAMessage(t *testing.T) {
	for _, valueSize := range []int{0, maxWrite - 10} {
		s, err := decodeState(nil)
		require.NoError(t, err)
		client := uint64(1 << 63)
		put := func(key, value string) error {
			client++
			return s.write(request{ID: operationID{client, 1}, Write: true, Key: key, Value: value})
		}
		for i := 0; err == nil; i++ {
			err = put(fmt.Sprint(i), strings.Repeat("x", valueSize))
		}
		require.ErrorIs(t, err, Full)
		require.Less(t, len(s.encode()), 4<<20-1<<10)
		restored, err := decodeState(s.encode())
		require.NoError(t, err)
		require.Equal(t, s.size, restored.size, "all servers must agree on the size, and so refuse the same writes")
		if valueSize > 0 {
			require.NoError(t, put("0", ""), "a full state accepts a write that makes it smaller")
		}
	}
}
