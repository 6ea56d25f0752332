//go:build unix

package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// sendingTest checks what another goroutine does, without waiting for it.
const sendingTest = `package shop

import ("runtime"; "sync/atomic"; "testing"; "time")

var _, _ = runtime.Gosched, time.Sleep

func TestSend(t *testing.T) {
	var sent atomic.Bool
	accepted, done := make(chan bool, 1), make(chan bool)
	go func() {
		accepted <- true
		sent.Store(true)
		close(done)
	}()
	<-accepted
	// FIX
	if !sent.Load() {
		t.Fatal("not sent")
	}
}
`

// closingTest has a narrow race window. After a sleep is added as a wrong fix, a single delay does not reproduce the
// failure.
const closingTest = `package shop

import ("sync/atomic"; "testing"; "time")

var _ = time.Sleep

func TestClose(t *testing.T) {
	var closed atomic.Bool
	queue, done := make(chan int, 1), make(chan bool)
	go func() {
		// FIX
		if !closed.Load() {
			queue <- 1
		}
		close(done)
	}()
	closed.Store(true)
	close(queue)
	<-done
}
`

// sleepingTest loses an update, which has nothing to do with its sleep.
const sleepingTest = `package shop

import ("sync/atomic"; "testing"; "time")

func TestCount(t *testing.T) {
	var n atomic.Int64
	for range 2 {
		go func() { n.Store(n.Load() + 1) }()
	}
	time.Sleep(200 * time.Millisecond)
	if n.Load() != 2 {
		t.Fatal("lost")
	}
}
`

// pingingTest reports any error at one line.
const pingingTest = `package shop

import ("errors"; "sync/atomic"; "testing"; "time")

var _ = time.Sleep

func TestPing(t *testing.T) {
	var ready atomic.Bool
	started, err := make(chan bool, 1), errors.New("not ready")
	go func() {
		started <- true
		ready.Store(true)
	}()
	<-started
	// FIX
	if !ready.Load() {
		t.Fatal(err)
	}
}
`

// Each case is a flaky test with some edits that try to fix it. `windtunnel verify` must make the test fail again after
// each wrong fix, and must accept the right ones. Most labels say how many delays the original failure needs.
func TestVerifyRejectsTheUsualWrongFixes(t *testing.T) {
	need.Full(t)
	need.CC(t)
	fix := func(code string) []string { return []string{"// FIX", code} }
	poll := func(times string) []string {
		return fix("for i := 0; i < " + times + " && !sent.Load(); i++ { time.Sleep(10 * time.Millisecond) }")
	}
	retry := func(message string) []string {
		return append(fix("if !ready.Load() { time.Sleep(30 * time.Millisecond) }"), "not ready", message)
	}
	const broken, fixed = `still fails\n.* delayed for `, `fixed, with 99% confidence\n(?s).*`
	wait := edit{
		"wait", fix(`select { case <-done: case <-time.After(time.Second): t.Fatal("timeout") }`),
		exitcode.OK, fixed + `delays of up to 1.28s`,
	}
	for name, c := range map[string]struct {
		source string
		edits  []edit
	}{
		"needs a delay": {sendingTest, []edit{
			{"yield", fix("runtime.Gosched()"), exitcode.Failed, `still fails\n`},
			{"larger buffer", []string{"bool, 1)", "bool, 100)"}, exitcode.Failed, `still fails\n`},
			{"sleep", fix("time.Sleep(15 * time.Millisecond)"), exitcode.Failed, broken + `20ms(?s).*replay: `},
			{"long sleep", fix("time.Sleep(3 * time.Second)"), exitcode.Failed, broken + `5.12s at a_test`},
			{"retries", poll("5"), exitcode.Failed, broken + `80ms at a_test.go:1\d\n`},
			{
				"tight timeout", fix(`select { case <-done: case <-time.After(time.Second / 30): t.Fatal("timeout") }`),
				exitcode.Incomplete, `cannot tell\n.* another line .* 40ms`,
			},
			{"generous polling", poll("100"), exitcode.OK, fixed + `only a delay of 1.28s at a_test`},
			wait,
		}},
		"has one line for errors": {pingingTest, []edit{
			{"wrapped", retry("giving up: not ready"), exitcode.Failed, broken + `40ms`},
			{"reworded", retry("giving up"), exitcode.Incomplete, `cannot tell\n.* another message .* 40ms`},
			{
				"data race", []string{"// FIX", "ready.Store(true); err = nil", "<- true", "<- true; err = nil"},
				exitcode.Failed, `fails in another way\n.* race detector\n  data race`,
			},
		}},
		"sleeps anyway": {sleepingTest, []edit{
			{"atomic", []string{"Store(n.Load() + 1)", "Add(1)"}, exitcode.OK, fixed + `only a delay of 320ms`},
		}},
		"needs two": {closingTest, []edit{
			{"sleep", fix("time.Sleep(15 * time.Millisecond)"), exitcode.Failed, broken + `.* other line`},
		}},
		"needs none": {strings.Replace(sendingTest, "\t<-accepted\n", "\tsent.Load()\n", 1), []edit{
			{"sleep", fix("time.Sleep(time.Second / 2)"), exitcode.Failed, broken + `640ms at a_test`},
			wait,
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRepository(t)
			r.commit("send", "go.mod", "module example.com/shop\n\ngo 1.25\n", "a_test.go", c.source)
			code, out := r.run("test", "--seed", "1", "--seeds", "100", "--for", "1h", "--shrink", "10m")
			require.Equal(t, exitcode.Failed, code, out)
			r.verifyEdits(onlyFailure(t, "testdata/failures"), "a_test.go", c.source, c.edits)
		})
	}
}
