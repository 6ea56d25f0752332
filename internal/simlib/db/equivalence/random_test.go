package equivalence

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// judgeAgainst judges a concurrent run of two requests. serial returns the nth serial run of an order.
//
// The tests build runs with runOf(minutes, before, after, responses...), where before and after are the rows of table
// t, such as "a|1; b|2", and ok is a successful response. A value counts as random if it differs between serial runs of
// the same order. The finding NoSerialOrder means that no serial order explains the run, and Unstable that the serial
// runs differ too much to tell.
func judgeAgainst(t *testing.T, run Run, serial func(n int) Run) Verdict {
	runs := map[int]int{}
	check := Check{Requests: []string{"a", "b"}, Serial: func(order []int, _ Repetition) (Run, error) {
		runs[order[0]]++
		return serial(runs[order[0]] - 1), nil
	}}
	v, err := check.Concurrent(run, []int{0, 1})
	require.NoError(t, err)
	return v
}

func TestAColumnIsRandomInAllRowsUnlessAKeyTellsThemApart(t *testing.T) {
	for hasKey, want := range map[bool]Finding{false: Equivalent, true: NoSerialOrder} {
		run := func(first, second int) Run {
			r := runOf(0, "", fmt.Sprintf("a|%d; b|%d", first, second), ok, ok)
			r.After.Tables["t"].Columns[0].Key = hasKey
			return r
		}
		require.Equal(t, want, judgeAgainst(t, run(4, 3), func(n int) Run { return run(4+n, 2) }).Finding)
	}
}

func TestJSONInBase64IsComparedFieldByField(t *testing.T) {
	encode := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }
	token := func(minutes, items int) string {
		expiry := epoch.Add(time.Duration(minutes)*time.Minute + time.Hour + 7*time.Second).Unix()
		return encode(`{"alg":"HS256"}`) + "." + encode(fmt.Sprintf(`{"exp":%d,"items":%d}`, expiry, items)) + "." +
			encode(fmt.Sprint("signature", minutes, items))
	}
	run := func(minutes, items int) Run {
		login := "login|" + token(minutes, 0)
		return runOf(minutes, login, login+"; cart|"+token(minutes, items), ok, ok)
	}
	serial := func(n int) Run { return run(10+10*n, 2) }
	require.Equal(t, Verdict{}, judgeAgainst(t, run(0, 2), serial))
	v := judgeAgainst(t, run(0, 1), serial)
	require.Equal(t, NoSerialOrder, v.Finding)
	require.Equal(t, "table t (name = cart): value.items is 1 here, but 2 there",
		sentences(v.Mismatches[0].Differences))
}

func TestARunThatChangesOnlyRandomValuesHasCheckedNoWrite(t *testing.T) {
	for rest, want := range map[string][]string{
		"n|0": {"t.value"}, "n|2026-03-11T00:00:02Z": {"t.value"}, "n|2": nil, "n|0; new|1": nil,
	} {
		run := func(n int) Run { return runOf(0, "blob|x; n|0", fmt.Sprintf("blob|x%d; %s", n, rest), ok, ok) }
		require.Equal(t, Verdict{Uncompared: want}, judgeAgainst(t, run(9), run), rest)
	}
}

func TestStoresTimeNeedsANewTimeWithAFractionOfASecond(t *testing.T) {
	const old = "2026-03-10 08:00:00.25+00"
	for after, want := range map[string]bool{
		"a|" + old + "; b|at 2026-03-11 00:00:01.048+00": true, "a|1773187201048": true,
		"renamed|" + old: false, "a|2026-04-01": false, "a|1.5": false,
	} {
		require.Equal(t, want, runOf(0, "a|"+old, after).StoresTime(), after)
	}
}

func TestObjectsWithOtherKeysAreShownWhole(t *testing.T) {
	run := func(body string) Run { return runOf(0, "", "", Response{Responded, "200 " + body, 200, ""}) }
	differences := NewReference(run(`{"message":"used"}`)).Compare(run(`{"data":100}`)).Differences
	require.Equal(t, `the response to request 1 is {"data":100} here, but {"message":"used"} there`,
		sentences(differences))
}

func TestARowThatIsPickedAtRandomIsNoFinding(t *testing.T) {
	run := func(first, second int) Run {
		var before, after []string
		for shard := range 16 {
			likes := map[int]int{first: 1}
			likes[second]++
			before, after = append(before, fmt.Sprint(shard, "|0")), append(after, fmt.Sprint(shard, "|", likes[shard]))
		}
		return runOf(0, strings.Join(before, "; "), strings.Join(after, "; "), ok, ok)
	}
	for first := range 16 {
		for second := range 16 {
			v := judgeAgainst(t, run(first, second), func(n int) Run { return run(2*n, 2*n+1) })
			require.Contains(t, []Finding{Equivalent, Unstable}, v.Finding, "%d %d", first, second)
		}
	}
	require.Equal(t, NoSerialOrder, judgeAgainst(t, run(1, 1), func(int) Run { return run(1, 2) }).Finding)
}

// A credential that differs between the starting states counts as random, so the check continues and finds the wrong
// count. Any other difference between the starting states stops the check with UnequalStarts.
func TestAStoredCredentialDoesNotStopTheCheck(t *testing.T) {
	for format, want := range map[string]Finding{
		"/confirm?token=eyJub25jZSI6%dIn0=--5f": NoSerialOrder, "c2lnbmVkOjE3NzMxO%d": NoSerialOrder,
		"K7-%dQ2X": NoSerialOrder, "plan%d": UnequalStarts, "10000%d": UnequalStarts,
	} {
		run := func(n int, count string) Run {
			stored := "link|" + fmt.Sprintf(format, n)
			return runOf(0, stored+"; n|0", stored+"; n|"+count, ok, ok)
		}
		require.Equal(t, want, judgeAgainst(t, run(9, "1"), func(n int) Run { return run(n, "2") }).Finding, format)
	}
}

func TestANumberWithinATokenIsReportedAsNotCompared(t *testing.T) {
	for prefix, want := range map[string][]string{"INV-0001-": {"t.value"}, "key_v1_": nil} {
		n := 0
		next := func([]int, Repetition) (Run, error) {
			n++
			return runOf(0, "", "a|"+prefix+strings.Repeat(fmt.Sprint("f", n), 8), ok, ok), nil
		}
		check := Check{Requests: []string{"a", "b"}, Serial: next}
		run, _ := next(nil, First)
		_, err := check.Concurrent(run, []int{0, 1})
		require.NoError(t, err)
		_, numbered := check.UncomparedPlaces() // the columns with a token that contains a number
		require.Equal(t, want, numbered)
	}
}
