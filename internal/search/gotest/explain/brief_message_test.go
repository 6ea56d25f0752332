package explain

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestARaceOfCloseAndSendNamesItsPanic(t *testing.T) {
	access := func(heading, function string) string {
		return heading + " at 0x1 by goroutine 7:\n  " + function + "()\n      /m/a.go:3 +0x0\n\n"
	}
	message := func(first string) string {
		report := access("Write", first) + access("Previous read", "runtime.chansend")
		return Finding{Kind: Race, Message: report}.BriefMessage()
	}
	require.Contains(t, message("runtime.closechan"), "send on closed channel")
	require.NotContains(t, message("m.write"), "send on closed channel")
}
