package cluster

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// asOf returns what was known of a history at a moment.
func asOf(h history, m moment) history {
	cut := func(all []operation) (known []operation) {
		for _, op := range all {
			if m.before(op.ended) {
				op = operation{server: op.server, began: op.began}
			}
			if op.began.before(m) {
				known = append(known, op)
			}
		}
		return known
	}
	return history{writes: cut(h.writes), reads: cut(h.reads)}
}

// requireSameVerdicts requires that early, which judges each read as its response arrives, agrees with isWrong, which
// judges the whole history up to that response.
func requireSameVerdicts(t *rapid.T, h history, early readCheck, isWrong func(history) bool) {
	reads := successes(h.reads)
	slices.SortFunc(reads, func(a, b operation) int { return a.ended.order - b.ended.order })
	for _, read := range reads {
		known := asOf(h, read.ended)
		known.firstFinalRead = len(known.reads)
		found := early(known, read)
		require.Equal(t, isWrong(known), found.rule != "", found.text)
		if found.rule != "" {
			require.True(t, isWrong(h), "the whole history must be wrong, too")
			require.Contains(t, found.involved, read)
			return
		}
	}
}

func TestTheFirstWrongResponseIsRecognized(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var applied []int
		write := func(n int) { applied = append(applied, n) }
		lagging := func() []int {
			lag := max(0, rapid.IntRange(-5, 2).Draw(t, "lag"))
			return slices.Clone(applied[:max(0, len(applied)-lag)])
		}
		draw := func(read func() []int) history {
			applied = nil
			return drawHistory(t, server{write, read}, 0)
		}
		requireSameVerdicts(t, draw(lagging), checkSetRead(false),
			func(h history) bool { return checkSet(h, false).rule != "" })
		requireSameVerdicts(t, draw(func() []int { return []int{len(lagging())} }), checkCounterRead(false),
			func(h history) bool { return checkCounter(h, false).rule != "" })
		last := func() []int { all := lagging(); return append([]int{0}, all...)[len(all):] }
		requireSameVerdicts(t, draw(last), checkRegisterRead, func(h history) bool { return !isLinearizable(h) })
	})
}

func TestTheCheckOfEachReadRespectsStaleReadsAndAtLeastOnce(t *testing.T) {
	for _, c := range []struct {
		script string    // "w" is a write, "w!" a refused write, and "r1,2" a read that returns 1 and 2
		check  readCheck // the argument allows stale reads or, for a queue, repeated deliveries
		want   rule      // the rule that the last read breaks
	}{
		{"w r1 r", checkSetRead(true), ""},
		{"w r1,1", checkSetRead(true), nothingDuplicated},
		{"w r1 r0", checkCounterRead(true), ""},
		{"w w r1 r", checkDequeue(false), ""},
		{"w w r1 r2 r1", checkDequeue(false), nothingDuplicated},
		{"w w r1 r1", checkDequeue(true), ""},
		{"w r2", checkDequeue(true), nothingUnexpected},
		{"w! r1", checkRegisterRead, linearizable},
	} {
		h := script(c.script)
		require.Equal(t, c.want, c.check(h, h.reads[len(h.reads)-1]).rule, c.script)
	}
}

func TestTheReportOfARegisterNamesServers(t *testing.T) {
	h := script("w w r1")
	require.Equal(t, "the read at a (2s to 3s) returned 1, which 2 had replaced\n"+
		"1 was written at a (0s to 1s)\n2 was written at a (1s to 2s)", checkRegisterRead(h, h.reads[0]).text)
}
