package program

import "strings"

const module = "github.com/windtunnel/windtunnel/"

// Relocated begins the import paths of the copy of the library that `windtunnel test --types` adds to a build.
const Relocated = "windtunnel/"

// GeneratedPrefix begins the names of the tests that --types generates.
const GeneratedPrefix = "TestTypes_"

// Internal reports whether a stack frame belongs to the harness of sim/ops, which runs generated programs of concurrent
// calls, and not to the code under test.
func Internal(function, file string) bool {
	_, own := cutPackage(function)
	return own && !strings.HasSuffix(file, "_test.go") // in its own tests, sim/ops also has the code under test
}

// cutPackage returns the name of a function of sim/ops or of this package without the import path.
func cutPackage(function string) (name string, ok bool) {
	root := module
	if strings.HasPrefix(function, Relocated) {
		root = Relocated
	}
	for _, path := range []string{"sim/ops.", "internal/abi/program."} {
		if name, ok = strings.CutPrefix(function, root+path); ok {
			return name, true
		}
	}
	return function, false
}

// WithoutInternals returns the output of a process without the stack frames of the harness (see Internal). It knows the
// stack formats of the runtime and of the race detector.
func WithoutInternals(output string) string {
	var b strings.Builder
	reflected := "" // frames of package reflect, dropped if an internal function has called them
	lines := strings.SplitAfter(output, "\n")
	for i := 0; i < len(lines); i++ {
		function, file, ok := frameAt(lines[i:])
		switch {
		case !ok:
			b.WriteString(reflected + lines[i])
			reflected = ""
			continue
		case Internal(function, file):
			reflected = ""
		case strings.HasPrefix(function, "reflect."):
			reflected += lines[i] + lines[i+1]
		default:
			b.WriteString(reflected + lines[i] + lines[i+1])
			reflected = ""
		}
		i++ // a frame has two lines
	}
	return b.String() + reflected
}

// frameAt returns the frame with which lines begin.
func frameAt(lines []string) (function, file string, ok bool) {
	if len(lines) < 2 {
		return "", "", false
	}
	place, ok := strings.CutPrefix(lines[1], "\t")
	if !ok {
		place, ok = strings.CutPrefix(lines[1], "      ")
	}
	file, _, isPlace := strings.Cut(place, ".go:")
	if !ok || !isPlace || strings.Contains(file, "\t") {
		return "", "", false
	}
	return strings.TrimPrefix(strings.TrimSpace(lines[0]), "created by "), file + ".go", true
}
