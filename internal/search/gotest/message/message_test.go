package message

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Two failure messages count as different if their words differ, but not if only values such as numbers and paths
// differ.
func TestMessagesDifferInWordsButNotInValues(t *testing.T) {
	testify := func(folder, err string) string {
		return "\nError Trace:\t" + folder + "/a_test.go:9\n" + folder + "/b_test.go:3\n" +
			"Error:      \tReceived unexpected error:\n" + err + "\nTest:\tTestA"
	}
	for _, c := range []struct {
		a, b    string
		differs bool
	}{
		{"the price has expired", "context deadline exceeded", true},
		{"read: EOF", "read: ErrClosed", true},
		{"timeout", "timeout of the dial", true},
		{`got "no such key"`, `got "connection refused"`, true},
		{"err=EOF", "err=closed", true},
		{testify("/build", "EOF"), testify("/build", "context canceled"), true},
		{testify("/build", "EOF"), testify("/src/shop", "EOF"), false},
		{"took 1.2ms, want 0xc000012", "took 900µs, want 0xc0000ff", false},
		{"open /tmp/TestA12/001: dial 127.0.0.1:80: refused", "open /t/x: dial [::1]:4000: refused", false},
		{`got "b" [a b] {x {y}}, want 1`, `got "c" [b] {z}, want 2`, false},
		{"panic: closed [recovered, repanicked]", "panic: closed", false},
		{"lost\nthen: deadlock", "lost", false},
	} {
		require.Equal(t, c.differs, Of(c.a).Differs(Of(c.b)), "%q and %q", c.a, c.b)
	}
}

func TestWholeMessagesDifferInWordsButNotInValuesOrOrder(t *testing.T) {
	account := func(lines string) string { return "differs (-want +got):\n  Account{\nID: 7,\n" + lines + "}" }
	const views, deposits = "- Views: 2,\n+ Views: 1,\n", "- Deposits: 2,\n+\u00a0Deposits: 1,\n"
	list := func(lines string) string { return "Diff:\n--- Expected\n+++ Actual\n@@ -1,4 +1,4 @@\n" + lines }
	const swap = "([]string) (len=2) {\n- (string) \"ann\",\n(string) \"bob\"\n+ (string) \"ann\"\n}"
	for _, c := range []struct {
		a, b    string
		differs bool
	}{
		{`got ["bob" "ann"], want ["ann" "bob"]`, `got ["ann"], want ["ann" "bob"]`, true},
		{account(views + "Deposits: 2,\n"), account(views + deposits), true},
		{account(views + "Deposits: 2,\n"), account("Views: 2,\n" + deposits), true},
		{`409: {"error":"conflict"}`, `500: {"error":"internal"}`, true},
		{`body "{\"error\":\"conflict\"}\n"`, `body "{\"error\":\"internal\"}\n"`, true},
		{"{\n\"error\": \"conflict\"\n}", "{\n\"error\": \"internal\"\n}", true},
		{"one\ntwo\nthree\nit is closed", "one\ntwo\nthree\nit has expired", true},
		{list(swap), list("([]string) (len=2) {\n- (string) \"ann\",\n(string) \"bob\"\n}"), true},
		{list(swap), list("+ (string) \"bob\",\n(string) \"ann\",\n- (string) \"bob\""), false},
		{account(views), account("- Views: 3,\n+ Views: 0,\n... // 2 identical fields\n"), false},
		{"got [bob cid ann]", "got [cid ann bob]", false},
		{"[{ID:1 Done:true}] has 1", "[{ID:1 Done:true} {ID:2 Done:false}] has 2", false},
		{`key "apples" is [ab 0f] at Mon Jan 2`, `key "pears" is [fe ca] at Tue Feb 3`, false},
		{"{id:4f2a-abcd path:/tmp/one}", "{id:beef-77aa path:/tmp/two}", false},
		{"panic: closed [recovered, repanicked]", "panic: closed", false},
		{"stuck\ngoroutine 7 [select]:\na.read()", "stuck\ngoroutine 9 [chan send]:\na.write()", false},
	} {
		// Phrases reduces a message to its words. A Vocabulary would restrict them to words that occur in the program.
		a, b := (*Vocabulary)(nil).Phrases(c.a), (*Vocabulary)(nil).Phrases(c.b)
		require.Equal(t, c.differs, a != b, "%q and %q", a, b)
	}
}
