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

// viewCounter is a source file with a lost update. The test applies its fixes by replacing text, such as "// FIX".
const viewCounter = `package shop

import ("sync/atomic"; "time")

var _ = time.Sleep

var views atomic.Int64

func view(first bool) {
	// FIX
	views.Store(views.Load() + 1)
}
`

// pausingTest sleeps instead of waiting for its goroutines; WAIT is replaced by some kind of sleep. The sleep is there
// before the fix, too.
const pausingTest = `package shop

import ("context"; "testing"; "time")

var _ = context.Background

func TestViews(t *testing.T) {
	go view(true)
	go view(false)
	WAIT
	if views.Load() != 2 {
		t.Fatal("a view is lost")
	}
}
`

func TestVerifyDoesNotBlameAFixForAnExistingSleep(t *testing.T) {
	need.Nightly(t)
	// limit matches a verdict that confirms the fix, and adds that a long delay only outlasts the test's unchanged
	// wait.
	const limit = `fixed, with 99% confidence\n(?s).*only a delay of \S+ at a.go:11 .* unchanged wait at a_test.go:10\n`
	atomic := []string{"Store(views.Load() + 1)", "Add(1)"}
	edits := []edit{
		{"atomic", atomic, exitcode.OK, limit},
		{"sleep", []string{"// FIX", "if first { time.Sleep(15 * time.Millisecond) }"}, exitcode.Failed, `still fails`},
	}
	waits := map[string]string{"sleep": "time.Sleep(100 * time.Millisecond)"}
	if need.AtFull(false, true) {
		waits["poll"] = "for i := 0; i < 100 && views.Load() != 2; i++ { time.Sleep(time.Millisecond) }"
		waits["short sleep"] = "time.Sleep(2 * time.Millisecond)"
		waits["context"] = "ctx, stop := context.WithTimeout(t.Context(), time.Second/10); defer stop(); <-ctx.Done()"
	}
	for name, wait := range waits {
		t.Run(name, func(t *testing.T) {
			r, test := newRepository(t), strings.Replace(pausingTest, "WAIT", wait, 1)
			r.commit("count", "go.mod", "module example.com/shop\n\ngo 1.25\n", "a.go", viewCounter, "a_test.go", test)
			code, out := r.run("test", "--seed", "1", "--seeds", "100", "--for", "1h", "--shrink", "10m")
			require.Equal(t, exitcode.Failed, code, out)
			file := onlyFailure(t, "testdata/failures")
			r.verifyEdits(file, "a.go", viewCounter, need.AtFull(edits[:1], edits))
			if name != "sleep" || need.AtFull(true, false) {
				return
			}
			require.NoError(t, os.WriteFile("a_test.go", []byte(test+"\nfunc TestNew(*testing.T) {}\n"), 0o600))
			r.verifyEdits(file, "a.go", viewCounter, []edit{
				{"new test", atomic, exitcode.Failed, `still fails\n(?s).*wait at a_test.go:10: .* --before COMMIT`},
			})
			code, out = r.run("verify", file, "--seed", "1", "--for", "1h", "--no-race", "--before", "HEAD")
			require.Regexp(t, limit, out)
			require.Equal(t, exitcode.OK, code)
		})
	}
}
