package scenarios_test

import (
	"flag"
	"runtime"
	"testing"

	"github.com/windtunnel/windtunnel/internal/base/garbage"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// TestMain sets up memory as windtunnel sim does.
func TestMain(m *testing.M) {
	flag.Parse()
	if !isSet("test.memprofile") {
		runtime.MemProfileRate = 0
	}
	if !isSet("rapid.checks") {
		_ = flag.Set("rapid.checks", need.Of("25", "100")) // 25 at the test level quick; package rapid defines the flag
	}
	defer garbage.CollectLessOften(800)()
	m.Run()
}
