package need

import "flag"

// These are flags, not environment variables, so that the processes that a test starts do not inherit them.
var (
	write  = flag.Bool("write", false, "rewrite generated pages and expected outputs instead of comparing them")
	record = flag.String("record", "", "write samples of what this version makes into this `folder`")
)

// Write reports whether -write asks a test to rewrite the file with which it compares its result.
func Write() bool { return *write }

// Record returns the folder that -record names, or "". Some tests then write samples of what this version produces
// there, for later use as test data.
func Record() string { return *record }
