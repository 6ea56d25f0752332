package growth

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/benchmarks/machine"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A measurement is repeated because a busy machine slows some of them.
var rounds = flag.Int("rounds", 7, "how often a row is measured before its growth counts as too high")

// row is one feature, and one dimension in which its input grows.
type row struct {
	name    string // the command or package, a slash, and the dimension
	size    int    // the usual one; at least 2
	measure func(*sample)
}

// quadratic lists the rows whose work itself is quadratic. Their limit is ten times the usual limit.
var quadratic = []string{
	"races/pairs",   // Each pair of steps is a group.
	"test/subtests", // Each subtest gets runs of its own, and in each the test's loop goes through all subtests.
}

func TestGrowth(t *testing.T) {
	need.Full(t)
	shared := &programs{folder: t.TempDir(), built: map[string]string{}}
	table := &strings.Builder{}
	for _, r := range slices.Concat(libraryRows(), loadRows(), convertRows(), gateRows(), searchRows(), modeRows(),
		failureRows(), clusterRows(), racesRows()) {
		t.Run(r.name, func(t *testing.T) {
			limit := float64(maxGrowth)
			if slices.Contains(quadratic, r.name) {
				limit *= factor
			}
			c := r.costs(t, shared, limit)
			t.Log(strings.TrimSpace(c.tableRow(r.name)))
			table.WriteString(c.tableRow(r.name))
			if excess := c.excess(limit); len(excess) > 0 {
				t.Errorf("from %d to %d, %s; at most %.0f are allowed", r.size, factor*r.size,
					strings.Join(excess, ", and "), limit)
			}
		})
	}
	fmt.Fprintf(t.Output(), "%s\n\n%s%s", machine.Describe(), tableHead, table)
}

// costs measures a row, and again while it exceeds the limit. It returns the last round.
func (r row) costs(t *testing.T, shared *programs, limit float64) costs {
	folder := t.TempDir()
	at := func(n int) cost {
		s := newSample(t, shared, filepath.Join(folder, fmt.Sprint(n)), n)
		defer s.close()
		r.measure(s)
		require.Positive(t, s.cost.cpu, "the row has measured nothing")
		return s.cost
	}
	return judge(*rounds, limit, func() costs {
		c := costs{r.size, at(1), at(r.size), at(factor * r.size)}
		if c.isStartCold() {
			c.start = c.start.atMost(at(1))
		}
		return c
	})
}
