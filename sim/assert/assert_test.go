package assert

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func all(condition bool) { // makes one assertion of each kind
	Always(condition, "a")
	Sometimes(condition, "a")
	Reachable("b \"c\"\n")
	Unreachable("d")
}

// search makes the process behave as if `windtunnel test` had started it, until the test ends. It returns the file that
// receives the reports.
func search(tb testing.TB) string {
	tb.Helper()
	reports = filepath.Join(tb.TempDir(), "reports")
	require.NoError(tb, os.WriteFile(reports, nil, 0o600))
	tb.Cleanup(func() { reports, reported = "", [len(reported)]uint64{} })
	return reports
}

func TestEachResultIsReportedOnceWithItsLine(t *testing.T) {
	path := search(t)
	for _, condition := range []bool{true, true, false, true, false} {
		all(condition)
	}
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	_, file, _, _ := runtime.Caller(0)
	require.Equal(t, fmt.Sprintf(`Always true "a" %[1]q 14
Sometimes true "a" %[1]q 15
Reachable true "b \"c\"\n" %[1]q 16
Unreachable false "d" %[1]q 17
Always false "a" %[1]q 14
Sometimes false "a" %[1]q 15
`, file), string(text))
}

func TestOnlyTheFirstReportAllocates(t *testing.T) {
	require.Zero(t, testing.AllocsPerRun(10, func() { all(false) }))
	search(t)
	require.Zero(t, testing.AllocsPerRun(10, func() { all(false) }))
}

// The table has the hashes of what was reported. When it is full, each new hash must still count as new.
func TestAFullTableLosesNoReport(t *testing.T) {
	search(t)
	for hash := range uint64(2 * len(reported)) {
		require.True(t, isFirst(hash+1))
	}
}

func BenchmarkAlways(b *testing.B) {
	assert := func(b *testing.B) {
		b.ReportAllocs()
		for i := range b.N { // b.Loop would keep the call from being inlined
			Always(i >= 0, "the log has no gaps")
		}
	}
	b.Run("deployed", assert)
	search(b)
	b.Run("searched", assert)
}
