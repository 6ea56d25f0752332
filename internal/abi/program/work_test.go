package program

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// A program is a generated set of concurrent calls. A process reports its progress in its output, and each report
// begins with a keyword: BeginsWord when a program begins, ConcurrentWord when its concurrent runs begin, FindingWord
// for a failure, and DoneWord at the end.
func TestLastBegunNamesTheProgramThatCrashedItsProcess(t *testing.T) {
	var out bytes.Buffer
	r := Reporter{&out}
	begun := Begun{Test: "TestPool", Program: "Put;Close", Calls: "goroutine 1: Put(\"\n\")"}
	r.Report(BeginsWord, Begun{Program: "Put"})
	out.WriteString("text of the program without an end of line")
	r.Report(BeginsWord, begun)
	r.Report(ConcurrentWord, true)
	out.WriteString("panic: send on closed channel\n")
	last, ok := LastBegun(out.Bytes())
	require.True(t, ok)
	require.Equal(t, begun, last)
	rest, err := ReadReports(out.Bytes(), func(string, []byte) error { return nil })
	require.NoError(t, err)
	require.Equal(t, "panic: send on closed channel\n", string(rest))

	r.Report(DoneWord, 1)
	_, ok = LastBegun(out.Bytes())
	require.False(t, ok)
}

func TestWorkIsPassedInTheEnvironment(t *testing.T) {
	w := Work{Test: "TestPool", Programs: []string{"Put;Close"}, Seed: 1 << 63, Runs: 3}
	name, value, _ := bytes.Cut([]byte(w.Variable()), []byte("="))
	t.Setenv(string(name), string(value))
	assigned, ok := AssignedWork()
	require.True(t, ok)
	require.Equal(t, w, assigned)
}

func TestCommandThatRepeatsAProgramNamesItsTest(t *testing.T) {
	require.Equal(t, "go test -run '^TestPool$/Put;Close'", repeatCommand("TestPool", "Put;Close"))
	require.Equal(t, `go test -run '^TestPool$/^can\x27t_grow_\(yet\)$/12@Put.1'`,
		repeatCommand("TestPool/can't_grow_(yet)", "12@Put.1"))
}

func TestMisuseHasAdvice(t *testing.T) {
	require.Contains(t, advice("panic: sync: WaitGroup misuse: Add called concurrently with Wait"), "pass ops.End")
	require.Contains(t, advice("Wait() panics: sync: WaitGroup is reused before previous Wait has returned"), "ops.End")
	require.Contains(t, advice("panic: sync/atomic: store of inconsistently typed value into Value"), "ops.Arg")
	require.Contains(t, advice("panic: interface conversion: interface {} is string, not int"), "no race")
	require.Empty(t, advice("panic: close of closed channel"))
}

func TestFirstFindingIsReadBack(t *testing.T) {
	var out bytes.Buffer
	r := Reporter{&out}
	r.Report(BeginsWord, Begun{Test: "TestPool/full", Program: "Put"})
	_, ok := FirstFinding(out.Bytes())
	require.False(t, ok)
	r.Report(FindingWord, Finding{Kind: Hang, Test: "TestPool/full", Program: "Put"})
	r.Report(BeginsWord, Begun{Test: "TestPool/empty", Program: "Get"})
	r.Report(FindingWord, Finding{Kind: Leak, Test: "TestPool/empty", Program: "Get"})
	first, ok := FirstFinding(out.Bytes())
	require.True(t, ok)
	require.Equal(t, Finding{Kind: Hang, Test: "TestPool/full", Program: "Put"}, first)
}
