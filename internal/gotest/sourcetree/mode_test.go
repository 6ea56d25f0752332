package sourcetree

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/internal/process/writes"
)

func TestARunEndsAndWritesInPlaceOnlyIfItMay(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		known := mode(rapid.IntRange(int(guarded), int(private)).Draw(t, "known"))
		p := placement{test: known, process: known, writing: private}
		for processes, again := 1, true; again; processes++ {
			require.LessOrEqual(t, processes, 3)
			o := outcome{Ending: Ending{FailsAgain: rapid.Bool().Draw(t, "fails")}}
			if rapid.Bool().Draw(t, "refused") {
				o.Record = writes.Record{IsRefused: true, Refused: "/a"}
				o.isInRepository = rapid.Bool().Draw(t, "in the repository")
			}
			before := p
			p, again = p.next(o)
			require.GreaterOrEqual(t, p.test, before.test)
			require.NotEqual(t, inPlace, p.process)
		}
	})
}

func TestAFailureWithoutWritesIsConfirmedInTheRepository(t *testing.T) {
	p, failed := placement{test: private, process: private}, outcome{Ending: Ending{FailsAgain: true}}
	next, again := p.next(failed)
	require.True(t, again)
	require.Equal(t, placement{test: private, process: guarded}, next)

	failed.Changed = []string{"/a"}
	_, again = p.next(failed)
	require.False(t, again)
}
