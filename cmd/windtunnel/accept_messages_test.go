//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// sellingTest fails if a goroutine is delayed. Its message has a random number and the environment variable SALES. If
// the variable MORE is set and a second goroutine is delayed too, the message has MORE in place of SALES.
const sellingTest = `package shop

import ("math/rand/v2"; "os"; "sync/atomic"; "testing")

func TestShop(t *testing.T) {
	t.Run("sell", func(t *testing.T) {
		isLate := func() bool {
			var sold atomic.Bool
			started := make(chan bool, 1)
			go func() { started <- true; sold.Store(true) }()
			<-started
			return !sold.Load()
		}
		got, wasLate := os.Getenv("SALES"), isLate()
		if more := os.Getenv("MORE"); isLate() && more != "" {
			got = more
		}
		if wasLate {
			t.Fatalf("order %d has sales: %s", rand.Int(), got)
		}
	})
}
`

// An accepted failure matches a new failure only if their messages differ just in values that vary from run to run.
func TestAnAcceptedFailureHidesOnlyValuesThatVary(t *testing.T) {
	need.Nightly(t)
	sample, err := os.ReadFile("testdata/accepted/messages-v1.json")
	require.NoError(t, err)
	r := newRepository(t)
	r.commit("sell", "go.mod", "module example.com/shop\n\ngo 1.25\n", "a_test.go", sellingTest)
	search := func(sales, more string, want int, flags ...string) string {
		t.Setenv("SALES", sales)
		t.Setenv("MORE", more)
		code, out := r.run(append([]string{"test", "--seed=1", "--seeds=60", "--for=1h", "--shrink=0"}, flags...)...)
		require.Equal(t, want, code, out)
		return out
	}
	search("[1 sell]", "", exitcode.Failed)
	_, out := r.run("accept", "--all", "--reason", "known")
	require.Regexp(t, `the same in \d+ failing runs, and must stay: 1\n`, out)
	file := onlyFailure(t, "testdata/failures")
	require.NoError(t, os.WriteFile(file, sample, 0o600)) // A stored file of format 1 must still work.

	edited := strings.NewReplacer("got", "sales", "\nfunc Test", "\n\nfunc Test").Replace(sellingTest)
	require.NoError(t, os.WriteFile("a_test.go", []byte(edited), 0o600))
	require.Contains(t, search("[1 sell]", "", exitcode.OK, "--run=TestShop/sell", "--seed=2"), "another message in")
	const isNew = `(?s)--- FAIL.*sales: \[100 sell]\n.*has never had these values; its message: .*\[1 sell]`
	require.Regexp(t, isNew, search("[100 sell]", "", exitcode.Failed, "--out", t.TempDir()))
	search("[1 sales]", "", exitcode.Failed, "--out", t.TempDir())

	// The new value is rarer than the accepted one, and needs more delays.
	out = search("[1 sell]", "[100 sell]", exitcode.Failed, "--shrink="+need.AtFull("0", "1m"))
	require.Regexp(t, isNew, out)
	require.Contains(t, out, "--- ACCEPTED")
	r.run("accept", "--all", "--reason", "also known")
	search("[1 sell]", "[7 sell]", exitcode.OK)
}

// racingTest has a second data race after the first one if MORE is set.
const racingTest = `package shop

import ("os"; "testing")

func TestShop(t *testing.T) {
	views, sales, done := 0, 0, make(chan bool)
	go func() { views++; done <- true }()
	views++
	<-done
	if os.Getenv("MORE") != "" {
		go func() { sales++; done <- true }()
		sales++
		<-done
	}
}
`

func TestAnAcceptedDataRaceDoesNotHideALaterRaceInTheSameRun(t *testing.T) {
	need.Full(t)
	need.CC(t)
	r := newRepository(t)
	r.commit("race", "go.mod", "module example.com/shop\n\ngo 1.25\n", "a_test.go", racingTest)
	const search = "test --race --seed=1 --seeds=20 --for=1h --shrink=0"
	expectExit(t, exitcode.Failed, search)
	expectExit(t, exitcode.OK, "accept --all --reason=known")
	expectExit(t, exitcode.OK, search)
	t.Setenv("MORE", "1")
	folder := t.TempDir()
	const later = `data race at a_test.go:1[12]\n`
	require.Regexp(t, later, expectExit(t, exitcode.Failed, search+" --out="+folder))
	files, err := filepath.Glob(folder + "/shop.*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.Regexp(t, "(?s)replayed: identical.*"+later, expectExit(t, exitcode.Failed, "test --replay "+files[0]))
}
