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

// sellingTest fails with the text of SALES.
const sellingTest = `package shop

import ("os"; "sync/atomic"; "testing")

func TestShop(t *testing.T) {
	t.Run("sell", func(t *testing.T) {
		var sold atomic.Bool
		started := make(chan bool, 1)
		go func() { started <- true; sold.Store(true) }()
		<-started
		if got := os.Getenv("SALES"); !sold.Load() {
			t.Fatalf("sales: %s", got)
		}
	})
}
`

func TestAnAcceptedFailureShowsOtherValuesAndHidesNoOtherWords(t *testing.T) {
	need.Compiler(t)
	r := newRepository(t)
	r.commit("sell", "go.mod", "module example.com/shop\n\ngo 1.25\n", "a_test.go", sellingTest)
	search := func(sales string, want int, flags ...string) string {
		t.Setenv("SALES", sales)
		flags = append(flags, "--seed", "1", "--seeds", "30", "--for", "1h", "--shrink", "0")
		code, out := r.run(append([]string{"test"}, flags...)...)
		require.Equal(t, want, code, out)
		return out
	}
	search("[1 sell]", exitcode.Failed)
	_, out := r.run("accept", "--all", "--reason", "known")
	require.Contains(t, out, "no longer guards against other values")

	edited := strings.NewReplacer("got", "sales", "\nfunc Test", "\n\nfunc Test").Replace(sellingTest)
	require.NoError(t, os.WriteFile("a_test.go", []byte(edited), 0o600))
	require.Regexp(t, `accepted message in 0 runs: sales: \[1 sell]\n  another message in \d+ runs?: sales: \[3 sell]`,
		search("[3 sell]", exitcode.OK, "--run", "TestShop/sell"))
	search("[1 sales]", exitcode.Failed)
}
