package message

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMessagesMatchIfTheyDifferOnlyInValuesThatVariedBefore(t *testing.T) {
	testify := func(at, actual string) string {
		return "Error Trace:\t" + at + "\nError:      \tNot equal:\nexpected: 2\nactual  : " + actual + "\nTest:\tTestA"
	}
	diff := func(views string) string { return "(-want +got):\n  Account{\n- Views: 2,\n+ Views: " + views + ",\n}" }
	for _, c := range []struct {
		first, second, now string // the messages of two earlier failures, and of the present failure
		isSame             bool
	}{
		{"1 sales, want 2", "1 sales, want 2", "100 sales, want 2", false},
		{"1 sales, want 2", "3 sales, want 2", "100 sales, want 2", true},
		{"1 sales, want 2", "3 sales, want 2", "1 sales, want 5", false},
		{"balance is 5.", "balance is 5.", "balance is -5.", false},
		{"1/2 done", "1/2 done", "0/2 done", false},
		{"1 != 2", "1 != 2", "2 != 1", false},
		{`state "open", paid=true`, `state "open", paid=true`, `state "lost", paid=true`, false},
		{`state "open", paid=true`, `state "open", paid=true`, `state "open", paid=false`, false},
		{"order a7f3 has 1", "order 91bc has 1", "order 77ee has 1", true},
		{"order a7f3 has 1", "order 91bc has 1", "order 77ee has 2", false},
		{"got [1 2] 7", "got [1 2 3] 7", "got [4] 7", true},
		{"got [1 2] 7", "got [1 2 3] 7", "got [4] 8", false},
		{"got [1 2]", "got [1 2]", "got [2 1]", true},
		{"got []", "got []", "got [1]", false},
		{"{Serial:4 Count:1}", "{Serial:9 Count:1}", "{Serial:5 Count:1}", true},
		{"{Serial:4 Count:1}", "{Serial:9 Count:1}", "{Serial:5 Count:2}", false},
		{diff("1"), diff("1"), diff("0"), false},
		{testify("/a/x_test.go:9", "0x1"), testify("/a/x_test.go:9", "0x1"), testify("/b2/x_test.go:12", "0x1"), true},
		{testify("/a/x_test.go:9", "0x1"), testify("/a/x_test.go:9", "0x1"), testify("/a/x_test.go:9", "0x3"), false},
		{"0xc000012340 at /tmp/T1/001", "0xc000012340 at /tmp/T1/001", "0xc0000aa000 at /t/T2/002", true},
		{"dial 127.0.0.1:80", "dial 127.0.0.1:80", "dial [::1]:4000", true},
		{"2000-01-01T00:00:01Z: 1", "2000-01-01T00:00:01Z: 1", "2031-05-06T10:11:12.5+02:00: 1", true},
		{"2000/01/01 00:00:01 1", "2000/01/01 00:00:01 1", "2000/01/01 00:00:01 2", false},
	} {
		var v *Vocabulary // the nil Vocabulary treats no ordinary word as a value that was made at run time
		// fixed has the values, such as numbers, that were the same in both earlier messages.
		fixed := v.Values(c.first).Common(v.Values(c.second))
		require.Equal(t, c.isSame, len(fixed.Common(v.Values(c.now))) == len(fixed), "%+v: %q", c, fixed)
	}
}
