package nodes

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestHostHasAllItsCPUsAgainAfterARun(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cpus := func() (set unix.CPUSet) {
		require.NoError(t, unix.SchedGetaffinity(0, &set))
		return set
	}
	before, a := cpus(), newAffinity()
	a.pin()
	a.pin()
	require.Equal(t, a.one, cpus())
	a.release()
	require.Equal(t, before, cpus())
}
