package stats

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func failureOf(step, cause string) Failure {
	return Failure{Step: step, Cause: Cause{Outcome: Failed, Name: cause, Count: 1}, Exchange: Exchange{Method: "GET"}}
}

func TestAListOfFailuresHasTheFirstOfEachCause(t *testing.T) {
	var all Failures
	for range 10 {
		all.Merge(Failures{failureOf("a", "x"), failureOf("b", "x"), failureOf("a", "y")})
	}
	require.Len(t, all, 3*MaxFailuresOfCause)
	for i := range 100 {
		all.Merge(Failures{failureOf("a", strconv.Itoa(i))})
	}
	require.Len(t, all, MaxFailures)
}

func TestManyLongFailuresOfOneCauseLeaveRoomForOthers(t *testing.T) {
	var all Failures
	for i := range 20 {
		for range MaxFailuresOfCause {
			f := failureOf("", strconv.Itoa(i))
			f.Answer.Body = strings.Repeat("b", MaxExchangeBody)
			all.Merge(Failures{f})
		}
	}
	causes := map[string]bool{}
	for i := range all {
		causes[all[i].Cause.Name] = true
	}
	require.Greater(t, len(causes), 12)
}

func TestLongTextsAreCutAndMarked(t *testing.T) {
	long := failureOf("", "x")
	long.URL = "http://a/" + strings.Repeat("é", MaxExchangeURL)
	headers := []string{"A: b", "C: " + strings.Repeat("d", MaxExchangeHeaders), "E: f"}
	long.Answer = Content{Headers: headers, Body: strings.Repeat("é", MaxExchangeBody)}
	var all Failures
	all.Merge(Failures{long})
	require.LessOrEqual(t, len(all[0].URL), MaxExchangeURL+len(cutMark))
	require.True(t, strings.HasSuffix(all[0].URL, "é"+cutMark))
	require.Equal(t, "A: b", all[0].Answer.Headers[0])
	require.Len(t, all[0].Answer.Headers, 2)
	require.True(t, strings.HasSuffix(all[0].Answer.Headers[1], "d"+cutMark))
	require.Len(t, all[0].Answer.Body, MaxExchangeBody)
	require.True(t, all[0].Answer.Cut)
	require.Len(t, headers[1], 3+MaxExchangeHeaders, "the original is as it was")
}

// Failures of any number of workers and workflows take a bounded part of a job's memory and messages.
func TestAJobKeepsABoundedAmountOfFailures(t *testing.T) {
	c, err := NewCollector("job", DefaultConfig(), testStart)
	require.NoError(t, err)
	sent, windows := 0, 0
	for i := range 100 {
		e := Entry{
			Stream: Stream{Job: "job", Datacenter: "dc", Workflow: strconv.Itoa(i), Shard: 1, Attempt: 1}, N: 1,
			K: c.config.Index(testStart), // the index of the entry's window
		}
		for j := range MaxFailures {
			f := failureOf("", strconv.Itoa(j))
			f.Answer.Body = strings.Repeat("b", MaxExchangeBody)
			e.Failures = append(e.Failures, f)
		}
		sent += e.Failures.sizeInBytes()
		require.NoError(t, c.Open(e.Stream, testSource, testStart))
		require.Equal(t, Applied, c.Apply(&e, testSource, testStart).Result)
	}
	kept := 0
	for _, total := range c.Totals() {
		kept += total.Tally.Failures.sizeInBytes()
	}
	for _, w := range c.TakeAll(testStart) {
		for i := range w.Parts {
			windows += w.Parts[i].Tally.Failures.sizeInBytes()
		}
	}
	require.Equal(t, kept, windows, "clients must get all kept failures with the windows of the job")
	require.Greater(t, sent, 5*MaxJobFailures)
	require.LessOrEqual(t, kept, MaxJobFailures)
	require.Greater(t, kept, MaxJobFailures/2)
	restored, err := RestoreCollector("job", DefaultConfig(), c.State())
	require.NoError(t, err)
	require.Equal(t, kept, restored.failureBytes)
}

func TestAPhaseCountsTheRequestsThatHadIt(t *testing.T) {
	var all Tally
	all.Sent(Sample{Status: 200, Service: 9, Phases: Phases{Connect: 2, FirstByte: 6, Transfer: 1}})
	all.Sent(Sample{Status: 200, Service: 5, Phases: Phases{FirstByte: 5}})
	all.Sent(Sample{Outcome: Failed, Service: 3, Phases: Phases{Connect: 3}})
	all.Sent(Sample{Outcome: OK, Service: 3}) // from an engine that does not measure phases
	var sum Tally
	require.True(t, sum.Merge(&all))
	require.True(t, sum.Merge(&all))
	counts := map[string]uint64{}
	for name, s := range sum.Measures.Phases.All() {
		counts[name] = s.Count()
	}
	require.Equal(t, map[string]uint64{"lookup": 0, "connect": 4, "tls": 0, "first_byte": 4, "transfer": 4}, counts)
	require.Equal(t, 3*time.Nanosecond, sum.Measures.Phases.Connect.Max())
	require.EqualValues(t, 2, all.Measures.Phases.Connect.Count(), "a sum shares nothing with its parts")
}
