package growth

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The cost until the first run is measured by a search that selects one test of all packages, and runs it once.
func TestASearchOfUnchangedPackagesBeginsInHalfTheTimeOfGoTest(t *testing.T) {
	need.Full(t)
	const packages = 30
	shared := &programs{folder: t.TempDir(), built: map[string]string{}}
	s := newSample(t, shared, filepath.Join(t.TempDir(), "module"), packages)
	defer s.close()
	for i := range packages {
		s.writeTests(fmt.Sprint("p", i), 1, fmt.Sprintf("func TestOfPackage%d_%%[1]d(*testing.T) {}", i))
	}
	lowest := func(start func() *process) (least cost) {
		start().exits(0) // This fills the caches.
		for round := range 3 {
			s.cost = cost{}
			if start().measure(0); round == 0 || s.cost.cpu < least.cpu {
				least = s.cost
			}
		}
		return least
	}
	goTest := lowest(func() *process { return s.start("go", "test", "-count=1", "./...") })
	all := lowest(func() *process { return s.windtunnel("test", "--seeds=1", "./...") })
	first := lowest(func() *process { return s.windtunnel("test", "--seeds=1", "--run=Package0_", "./...") })
	t.Logf("CPU seconds for %d packages: go test -count=1 %.2f, a search until its first run %.2f, a whole search %.2f",
		packages, goTest.cpu.Seconds(), first.cpu.Seconds(), all.cpu.Seconds())
	require.LessOrEqual(t, first.cpu, goTest.cpu/2)
}
