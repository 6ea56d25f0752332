package explain

import (
	"fmt"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
)

// leakTest is the name of the test in leakSource.
const leakTest = "TestWindtunnelLeaks"

// leakWait is how long goroutines may take to exit after all tests have ended.
const leakWait = time.Second

// leakSource is the source of a test that waits until all other tests have ended, and prints the remaining goroutines.
// It is parallel, because only a parallel test can outlast other parallel tests. The format's arguments are the
// package, leakTest, leakWait and verdict.LeftoverMarker.
const leakSource = `package %s

import (
	windtunnelRuntime "runtime"
	windtunnelStrings "strings"
	windtunnelTesting "testing"
	windtunnelTime "time"
)

func %s(t *windtunnelTesting.T) {
	t.Parallel()
	stacks := func() string {
		buffer := make([]byte, 8<<20)
		return string(buffer[:windtunnelRuntime.Stack(buffer, true)])
	}
	for windtunnelStrings.Count(stacks(), "created by testing.(*T).Run") > 1 {
		windtunnelTime.Sleep(20 * windtunnelTime.Millisecond)
	}
	windtunnelTime.Sleep(%d)
	println(%q + stacks())
}
`

// leakFile returns a source file for a package, with a test that reports leaks. Plain go test does not report
// goroutine leaks by itself.
func leakFile(p gotest.Package) (map[string][]byte, error) {
	names, _ := filepath.Glob(filepath.Join(p.Folder, "*_test.go"))
	for _, name := range names {
		if file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.PackageClauseOnly); err == nil {
			external := strings.TrimSuffix(file.Name.Name, "_test") + "_test"
			text := fmt.Appendf(nil, leakSource, external, leakTest, int64(leakWait), verdict.LeftoverMarker)
			return map[string][]byte{unusedFile(p.Folder, "windtunnel"): text}, nil
		}
	}
	return nil, fmt.Errorf("no test file in %s names its package", p.Folder)
}
