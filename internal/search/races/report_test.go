package races

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// groupOf returns the group that a test's name lists: "a,b" sends the steps a and b concurrently.
func groupOf(test string) journey.Group { return journey.Group{Steps: strings.Split(test, ",")} }

// verdicts has the verdicts of the findings that the tests have made, by key.
var verdicts = map[string]journey.Verdict{}

// keyOf returns the key of a finding, and stores its verdict. A place is a table or a column with wrong data, such as
// "t" or "t.v".
func keyOf(test string, rank journey.Rank, places ...string) string {
	key := groupOf(test).Key(rank, places...)
	verdicts[key] = journey.Verdict{Rank: rank, Places: places}
	return key
}

func signatureInGroup(f explain.Finding) signature { return signatureOf(f, verdicts[f.Key]) }

// wrongData returns a finding of wrong data in the places, which are separated by spaces. The finding is a lost update
// if it has statements.
func wrongData(test, places string, statements ...string) explain.Finding {
	f := explain.Finding{Test: test, Key: keyOf(test, journey.WrongData, strings.Fields(places)...)}
	if len(statements) > 0 {
		f.Statements = &narrative.Statements{Anomaly: dbwire.LostUpdate}
	}
	for _, text := range statements {
		f.Statements.Shown = append(f.Statements.Shown, narrative.Statement{Text: text})
	}
	return f
}

func TestFindingsWithOneCauseAreMergedUnlessAccepted(t *testing.T) {
	all := []explain.Finding{
		wrongData("a,b", "t.v u", "get 1", "set 1", "add"), wrongData("a,a", "t.v", "get 2", "set 2"),
		wrongData("c,c", "t.v", "x"),
	}
	kept, merged := mergeCauses(all, signatureInGroup)
	require.Equal(t, all[:1], merged)
	require.Equal(t, []string{"a,b"}, kept[1].Also)

	all[1].Accepted = "it is known"
	_, merged = mergeCauses(all, signatureInGroup)
	require.Empty(t, merged)
}

// A derived group, such as "a,a:value", sends a changed copy of a step.
func TestAnAcceptedFindingCoversTheSameColumnsOfADerivedGroup(t *testing.T) {
	all := []explain.Finding{wrongData("a,a:value", "t.v"), wrongData("a,a:field", "t.w"), wrongData("a,a", "t.v")}
	all[2].Accepted = "it is known"
	s := suite{verdicts: verdicts}
	for _, f := range all[:2] {
		s.groups = append(s.groups, journey.Group{Steps: groupOf(f.Test).Steps, Variant: &journey.Variant{}})
	}
	_, merged := s.Merge(all)
	require.Equal(t, all[:1], merged)
}

// Each of two handlers saves the whole row, and so undoes the other's change.
func TestFindingsWithTheSameGroupStatementsAndTableAreMerged(t *testing.T) {
	all := []explain.Finding{
		wrongData("a,b", "t.name", "get", "save"), wrongData("a,b", "t.token", "get", "save"),
		wrongData("a,b", "u.name", "get", "save"), wrongData("a,c", "t.owner", "get", "save"),
		wrongData("a,b", "t.count", "count", "store"),
	}
	kept, merged := mergeCauses(all, signatureInGroup)
	require.Equal(t, all[1:2], merged)
	var printed strings.Builder
	explain.Print(&printed, kept[:1], false)
	require.Contains(t, printed.String(), "the same statements leave wrong data in t.token\n")

	all[0].Accepted = "names may be lost"
	_, merged = mergeCauses(all, signatureInGroup)
	require.Empty(t, merged)
}

func TestFindingsWithoutAnAnomalyAreMergedOnlyInTheirGroup(t *testing.T) {
	all := []explain.Finding{wrongData("a,b", "t"), wrongData("a,c", "t"), wrongData("a,b", "u t")}
	kept, _ := mergeCauses(all, signatureInGroup)
	require.Equal(t, all[:2], kept)
}

func TestServerErrorsWithoutAnAnomalyAreMergedIfAllTheirStatementsAreEqual(t *testing.T) {
	serverError := func(test string, statements ...string) explain.Finding {
		f := wrongData(test, "", statements...)
		f.Key = keyOf(test, journey.ServerError)
		if f.Statements != nil {
			f.Statements.Anomaly = ""
		}
		return f
	}
	all := []explain.Finding{
		serverError("a,b"), serverError("a,c"), serverError("d,e", "get 1", "delete 1"),
		serverError("d-2,e-2", "delete 2", "get 2"), serverError("d,f", "get 1", "delete 1", "count"),
	}
	_, merged := mergeCauses(all, signatureInGroup)
	require.Equal(t, all[3:4], merged)
}

// The places with wrong data depend on which serial order is closest to the run, but the bug is the same.
func TestAWriteSkewIsOneFindingWhicheverOrderIsClosest(t *testing.T) {
	for _, statements := range [][]string{nil, {"get t", "get u", "set t", "set u"}} {
		all := []explain.Finding{
			wrongData("a,b", "t.v", statements...), wrongData("a,b", "u.v", statements...),
			wrongData("a,b", "w.v", statements...),
		}
		_, merged := mergeCauses(all, func(f explain.Finding) signature {
			v := verdicts[f.Key]
			if f.Key != all[2].Key {
				v.AllPlaces = []string{"t.v", "u.v"}
			}
			return signatureOf(f, v)
		})
		require.Equal(t, all[1:2], merged)
	}
}

func TestCheckThenActIsTheCauseOfAWriteSkewInItsColumn(t *testing.T) {
	skew := signature{group: "a,a", anomaly: dbwire.WriteSkew, places: []string{"notes", "notes.count"}}
	stale := signature{group: "a,a", anomaly: dbwire.CheckThenAct, places: []string{"notes.count"}}
	require.True(t, skew.explains(stale))
	require.True(t, stale.explains(skew))
	stale.places = []string{"notes.title"}
	require.False(t, skew.explains(stale))
}

func TestGeneratedNamesDoNotMakeAnotherCause(t *testing.T) {
	finding := func(test, name string) explain.Finding {
		return wrongData(test, "t.v", "SAVEPOINT "+name, "FETCH 9 FROM "+name, "RELEASE SAVEPOINT "+name, "set")
	}
	all := []explain.Finding{finding("a,a", `"s1403_x1"`), finding("b,b", "sp0x1f")}
	_, merged := mergeCauses(all, signatureInGroup)
	require.Equal(t, all[1:], merged)
}

func TestALostUpdateIsNotTheCommonCauseOfServerErrors(t *testing.T) {
	edit := signature{rank: journey.ServerError, group: "edit,remove", anomaly: dbwire.LostUpdate}
	add := edit
	add.group = "add,remove"
	require.False(t, edit.explains(add))
}

// In a group with the suffix ":browser", a second client with its own cookies sends the last step.
func TestAnAcceptedFindingCoversOnlyItsColumnsInTheTwoBrowserGroup(t *testing.T) {
	in := func(test, column string) explain.Finding {
		return explain.Finding{Test: test, Key: test + ": wrong data in " + column}
	}
	accepted := in("edit,edit:field", "t.a")
	accepted.Accepted = "known"
	same, other := in("edit,edit:field:browser", "t.a"), in("edit,edit:field:browser", "t.b")
	kept, _ := mergeCauses([]explain.Finding{same, other, accepted}, func(explain.Finding) signature {
		return signature{group: "edit,edit"}
	})
	require.Equal(t, []explain.Finding{other}, kept[1:])
}
