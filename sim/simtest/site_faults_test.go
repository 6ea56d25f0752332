package simtest_test

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// searchSites runs body with the given number of seeds, and returns the report. Most bodies in this file use site
// faults: the World delays or fails an operation at a chosen call site (see sim.SiteFaults).
func searchSites(t *testing.T, seeds int, body func(*check.Run)) explore.Report {
	t.Helper()
	campaign := explore.Campaign{Scenarios: []explore.Scenario{check.Scenario("sites", body)}, Base: 1, Seeds: seeds}
	reports, err := campaign.Explore(t.Context())
	require.NoError(t, err)
	require.Nil(t, reports[0].Diverged)
	return reports[0]
}

func reportOf(t *testing.T, r explore.Report) string {
	t.Helper()
	require.Len(t, r.Found, 1)
	return story.Story{Outcome: r.Found[0].Outcome, Choices: r.Found[0].File.Choices}.Text()
}

// staleWrite returns a scenario in which a node starts a write, here a sleep, and confirms its leadership term when the
// write completes. Unless isFenced is set, the run fails if the term has changed meanwhile. An election takes longer
// than any random stall, so only a site fault can delay the write for long enough.
func staleWrite(isFenced bool) func(*check.Run) {
	return func(r *check.Run) {
		w, term := r.World(sim.Config{Stalls: sim.Quiet()}), 1
		node := w.AddNode("n", func(env core.Env) {
			written := term
			_ = env.Sleep(env.Context(), time.Millisecond)
			if !isFenced && term != written {
				r.Unreachable("fenced", "term %d is confirmed by the write of term %d", term, written)
			}
			require.Equal(r, w.Now()-time.Millisecond, w.Node("n").Delayed())
		})
		elect := func(_ string, happened func()) {
			w.After(700*time.Millisecond, "elected", func() {
				require.Equal(r, 700*time.Millisecond, node.Delayed(), "a delay counts while it lasts")
				term++
				happened()
			})
		}
		require.NoError(r, w.InjectAtSites(sim.SiteFaults{Changes: []sim.Change{{Name: "a new term", Begin: elect}}}))
		w.Run()
	}
}

func TestSiteFaultsDelayAWriteUntilTheTermChanges(t *testing.T) {
	require.Regexp(t, `n/boot is DELAYED at \+1ms, in\n  site_faults_test.go:\d+  _ = env.Sleep`,
		reportOf(t, searchSites(t, 200, staleWrite(false))))

	fenced := searchSites(t, 200, staleWrite(true))
	require.Empty(t, fenced.Found)
	require.Equal(t, "faults at call sites: 3 different ones were injected\n",
		explore.DescribeSiteFaults([]explore.Report{fenced}))
}

// putFirst puts a value into a large, empty mailbox. Only an injected fault makes that fail.
func putFirst(env core.Env) bool { return core.NewMailbox[int](env.NewSignal(), 1000).Put(1) }

func TestAFullMailboxIsNotInjectedAtExcludedSites(t *testing.T) {
	put := func(faults sim.SiteFaults) func(*check.Run) {
		return func(r *check.Run) {
			w := r.World(sim.Config{Stalls: sim.Quiet()})
			w.AddNode("n", func(env core.Env) { require.True(r, putFirst(env)) })
			require.NoError(r, w.InjectAtSites(faults))
			w.Run()
		}
	}
	require.Regexp(t, `n/boot finds a mailbox full at \+0s, in\n  site_faults_test.go:\d+  func putFirst`,
		reportOf(t, searchSites(t, 100, put(sim.SiteFaults{}))))
	require.Empty(t, searchSites(t, 100, put(sim.SiteFaults{NeverFull: []string{".putFirst"}})).Found)
	require.Empty(t, searchSites(t, 100, put(sim.SiteFaults{Except: []string{"simtest_test."}})).Found)
	require.Empty(t, searchSites(t, 100, put(sim.SiteFaults{Only: []string{"/core/rpc."}})).Found)
	require.NotEmpty(t, searchSites(t, 100, put(sim.SiteFaults{Only: []string{".putFirst"}})).Found)

	early := searchSites(t, 100, put(sim.SiteFaults{StartAfter: time.Second}))
	require.Empty(t, early.Found)
	require.Contains(t, explore.DescribeSiteFaults([]explore.Report{early}), "never refused at site_faults_test.go:")
}

func TestAFailedSendKeepsTheContractOfItsError(t *testing.T) {
	report := searchSites(t, 400, func(r *check.Run) {
		w, result, arrival := r.World(sim.Config{Stalls: sim.Quiet()}), "sent", "lost"
		var sent time.Duration
		w.AddNode("b", func(env core.Env) {
			endpoint, _ := env.Listen("tcp", "b:1")
			if _, _, err := endpoint.Recv(env.Context()); err == nil {
				arrival = map[bool]string{false: "arrived", true: "late"}[w.Now()-sent >= time.Second]
			}
		})
		w.AddNode("a", func(env core.Env) {
			endpoint, _ := env.Listen("tcp", "a:1")
			if err := endpoint.Send(env.Context(), "b:1", core.Message{Body: []byte("x")}); err != nil {
				result = map[bool]string{false: "indefinite", true: "definite"}[errors.Is(err, core.ErrDefinite)]
			}
			sent = w.Now()
		})
		require.NoError(r, w.InjectAtSites(sim.SiteFaults{}))
		w.Run()
		r.Reached(result + ", " + arrival)
	})
	var seen []string
	for _, c := range report.Reached {
		seen = append(seen, c.Name)
	}
	require.Equal(t, []string{
		"definite, lost", "indefinite, arrived", "indefinite, lost", "sent, arrived", "sent, late",
	}, seen)
}

func TestInvalidSiteFaultsAreRefused(t *testing.T) {
	for want, faults := range map[string]sim.SiteFaults{
		"Until 1s":        {StartAfter: time.Minute, Until: time.Second},
		"MaxDelay is -1s": {MaxDelay: -time.Second},
		"OneIn is 1":      {OneIn: 1},
		"needs a Name":    {Changes: []sim.Change{{}}},
	} {
		require.ErrorContains(t, sim.NewWorld(sim.Config{}).InjectAtSites(faults), want)
	}
}

func TestAPublishedValueMustNotChange(t *testing.T) {
	type snapshot struct {
		rows  map[string][]int
		next  *snapshot
		reads atomic.Int64
	}
	// merge publishes a snapshot, changes what copyOf returns for one of its rows, and then publishes others more
	// values. slices.Clip does not copy, so with it the published snapshot changes.
	merge := func(copyOf func([]int) []int, others int) func(*check.Run) {
		return func(r *check.Run) {
			w := r.World(sim.Config{CheckPublished: true})
			w.AddNode("n", func(env core.Env) {
				old := &snapshot{rows: map[string][]int{"a": {1, 2}, "b": {3}}}
				old.next = old
				core.Publish(env, old).reads.Add(1)
				copyOf(old.rows["a"])[1]++
				for i := range others {
					core.Publish(env, i)
				}
			})
			w.Run()
		}
	}
	for _, others := range []int{0, 100} {
		require.Empty(t, searchSites(t, 2, merge(slices.Clone, others)).Found)
		require.Regexp(t, `snapshot has changed since n/boot published it at \S+ .site_faults_test.go:`,
			reportOf(t, searchSites(t, 2, merge(slices.Clip, others))))
	}
}
