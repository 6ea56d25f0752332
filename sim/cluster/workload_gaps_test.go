package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A gap is something that a workload could not check. In a script, w is a write and r a read; "?" marks an operation
// that has failed, and "!" an operation that was refused.
func TestClientGapsNameWhatWasNotChecked(t *testing.T) {
	names := func(text string, writers int) (all []string) {
		for _, gap := range clientGaps(script(text), writers) {
			all = append(all, gap.what)
		}
		return all
	}
	require.Empty(t, names("w? w r? r", 2))
	require.Equal(t, []string{"concurrent writes"}, names("w r", 1))
	require.Equal(t, []string{"writes"}, names("w? w! r", 2))
	require.Equal(t, []string{"reads"}, names("w r? r!", 2))
	require.Equal(t, []string{"writes", "reads"}, names("", 2))
}
