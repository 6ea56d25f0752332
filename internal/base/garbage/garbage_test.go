package garbage

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

// heapGoal returns by how many bytes the heap may grow before the next garbage collection.
func heapGoal() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.NextGC - stats.HeapAlloc
}

func TestASmallHeapGrowsFarBetweenCollections(t *testing.T) {
	t.Setenv("GOGC", "")
	for _, percent := range []int{100, 800} {
		restore := CollectLessOften(percent)
		require.Greater(t, heapGoal(), uint64(minHeap*9/10))
		restore()
	}
}

func TestTheUsersSettingIsKept(t *testing.T) {
	t.Setenv("GOGC", "100")
	before := heapGoal()
	defer CollectLessOften(800)()
	require.Less(t, heapGoal(), before+minHeap/2)
}

func TestBallastIsSharedAndLeavesATunedCollectorAlone(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	first, second := Ballast(), Ballast()
	require.Len(t, first, minHeap)
	require.Same(t, &first[0], &second[0])
	require.Equal(t, 100, debug.SetGCPercent(200), "the setting is unchanged")
	require.Nil(t, Ballast())
	debug.SetGCPercent(100)
	debug.SetMemoryLimit(1 << 40)
	require.Nil(t, Ballast())
}
