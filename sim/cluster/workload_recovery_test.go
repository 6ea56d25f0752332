package cluster

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// In the text of a history, "w" is a write and "r" a read; "?" marks a failed operation and "!" a refused one. "r1,2"
// is a read that returns 1 and 2. The faults end after the second operation.
func TestOnlyRequestsAfterTheFaultsShowARecovery(t *testing.T) {
	for text, want := range map[string]string{
		"w r w? w r r?": "[]",
		"w r w! r":      "[server a serves no write]",
		"w r w r?":      "[server a serves no read]",
		"w r w? r!":     "[server a serves no read or write]",
	} {
		require.Equal(t, want, fmt.Sprint(script(text).silentSince(moment{order: 4}, []string{"a"})), text)
	}
	h := script("r? r? w")
	// A silence has the server, whether it has served no read, whether it has served no write, and its latest request
	// of such a kind.
	require.Equal(t, []silence{{"a", true, false, h.reads[1]}, {"b", true, true, operation{}}},
		h.silentSince(moment{}, []string{"a", "b"}))
}

func TestServersBeforeAndAfterAFailoverDoNotCountAsServingTogether(t *testing.T) {
	writes := script("w w").writes
	writes[1].server = "b"
	require.False(t, servedBySeveral(writes))
	writes[1].began.at = maxThinkTime / 2
	require.True(t, servedBySeveral(writes))
	writes[1].outcome = refused
	require.False(t, servedBySeveral(writes))
}

func TestReplicasAgreeInAnyOrder(t *testing.T) {
	require.Zero(t, findDisagreement(script("r1,2 r2,1").reads))
	require.Equal(t,
		allAgree.brokenBy("the final read at a (1s to 2s) returned 2 to 3, but the final read at a (0s to 1s) did not"),
		findDisagreement(script("r1 r3,1,2").reads))
}
