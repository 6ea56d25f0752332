//go:build unix

package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// lateTest fails if its goroutine is delayed. A larger constant odds makes that rarer.
const lateTest = `package shop

import ("math/rand/v2"; "sync/atomic"; "testing")

const odds, sales = 1, 1

func TestShop(t *testing.T) {
	var sold atomic.Bool
	started := make(chan bool, 1)
	go func() { started <- true; sold.Store(true) }()
	<-started
	if !sold.Load() && rand.IntN(odds) == 0 {
		t.Fatalf("sold too late: %d", sales)
	}
}
`

// searchChange commits files, and searches that commit as a pull request.
func (r repository) searchChange(want int, flags string, files ...string) string {
	r.t.Helper()
	r.commit("change", files...)
	code, out := r.run(strings.Fields("test ./... --changed-since=HEAD^ --seed=1 --for=1h --shrink=0 " + flags)...)
	require.Equal(r.t, want, code, out)
	r.git("clean", "-fdxq")
	return out
}

func TestAChangeAnswersOnlyForItsOwnFailures(t *testing.T) {
	need.Nightly(t)
	r := newRepository(t)
	r.commit("sell", "go.mod", "module example.com/shop\n\ngo 1.27\n", "a_test.go", lateTest)
	out := r.searchChange(exitcode.OK, "--seeds=60", "a_test.go", "// Package shop moves its lines.\n"+lateTest)
	require.Regexp(t, `(?s)--- OLD.*a_test.go:14.*was there before: in \d+ of.*testdata/failures.*1 failure was`, out)
	require.Equal(t, 1, strings.Count(r.git("worktree", "list", "--porcelain"), "worktree "))

	out = r.searchChange(exitcode.Failed, "--seeds=60", "a_test.go", strings.Replace(lateTest, "1, 1", "1, 100", 1))
	require.Contains(t, out, "never has these values")
}

func TestAChangeAnswersForWhatTheBaseDoesNotShow(t *testing.T) {
	need.Full(t)
	for reason, base := range map[string]string{
		"it counts, because":        strings.Replace(lateTest, "1, 1", "40, 1", 1),
		"neither its replay nor":    strings.Replace(lateTest, "started <- true;", "defer close(started);", 1),
		"added or edited its lines": strings.Replace(lateTest, `%d", sales`, `1"`, 1),
		"cannot be built":           lateTest + "func",
	} {
		t.Run(reason, func(t *testing.T) {
			r := newRepository(t)
			r.commit("sell", "go.mod", "module example.com/shop\n\ngo 1.27\n", "a_test.go", base)
			out := r.searchChange(exitcode.Failed, "--seeds=60", "a_test.go", lateTest)
			require.Contains(t, strings.Join(strings.Fields(out), " "), reason)
		})
	}
}

func TestAFailureOfThePlainRunCountsAlthoughItIsOld(t *testing.T) {
	need.Full(t)
	t.Setenv("WINDTUNNEL_NO_PLAIN", "false")
	r, fails := newRepository(t), strings.Replace(lateTest, "!sold.Load() &&", "sold.Load() ||", 1)
	r.commit("sell", "go.mod", "module example.com/shop\n\ngo 1.27\n", "a_test.go", fails)
	r.searchChange(exitcode.Failed, "--seeds=60", "a_test.go", fails+"// A comment.\n")
}

func TestMinSearchedFailsOnlyAChangeThatMakesATestLessSearchable(t *testing.T) {
	need.Compiler(t)
	const flags, head = "--seeds=20 --min-searched=80", "package mail\n\nimport \"testing\"\n"
	const passes, skips = "\nfunc TestA(t *testing.T) {}\n", "\nfunc TestB(t *testing.T) { t." + "Skip() }\n"
	r := newRepository(t)
	r.commit("mail", "go.mod", "module example.com/mail\n\ngo 1.27\n", "a_test.go", head+passes+skips)
	r.searchChange(exitcode.OK, flags, "a.go", "// Package mail sends.\npackage mail\n")
	out := r.searchChange(exitcode.Incomplete, flags, "a_test.go", head+strings.Replace(skips, "B", "A", 1)+skips)
	require.Contains(t, out, "less searchable than at HEAD^: example.com/mail.TestA\n")
}

// listingTest fails at one line with a list of names. With the variable THEN, it panics afterwards.
const listingTest = `package shop

import ("os"; "sync"; "testing"; "time")

func TestShop(t *testing.T) {
	var mu sync.Mutex
	var sent []string
	want := []string{"ann", "bob", "cid", "dee", "eve", "fay"}
	for _, to := range want {
		go func() { mu.Lock(); defer mu.Unlock(); sent = append(sent, to) }()
	}
	time.Sleep(time.Millisecond)
	mu.Lock()
	defer mu.Unlock()
	if len(sent) != len(want) {
		t.Errorf("sent %v, want %v", sent, want)
		if os.Getenv("THEN") != "" {
			panic("lost")
		}
	}
}
`

func TestAWholeCheckIsAcceptedWithAnyMessageButNoCrash(t *testing.T) {
	need.Nightly(t)
	r := newRepository(t)
	r.commit("send", "go.mod", "module example.com/shop\n\ngo 1.27\n", "a_test.go", listingTest)
	search := func(want int, flags string) string {
		code, out := r.run(strings.Fields("test --for=1h --shrink=0 " + flags)...)
		require.Equal(t, want, code, out)
		return out
	}
	require.Contains(t, search(exitcode.Failed, "--seed=1 --seeds=100"), "--whole-check")
	_, out := r.run("accept", "--all", "--whole-check", "--no-replay", "--reason", "it sleeps")
	require.Equal(t, 1, strings.Count(out, "accepted the whole check"), out)

	require.NoError(t, os.WriteFile("a_test.go", []byte("// Package shop moves its lines.\n"+listingTest), 0o600))
	const counted = `(?s)--- ACCEPTED.* in \d+ of 200 runs.*the whole check is accepted.*another message.*; 1 accepted`
	require.Regexp(t, counted, search(exitcode.OK, "--seed=2 --seeds=200"))
	t.Setenv("THEN", "panic")
	require.Contains(t, search(exitcode.Failed, "--seed=2 --seeds=40"), "then: panic at")
}
