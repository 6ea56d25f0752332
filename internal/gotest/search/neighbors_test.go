package search

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
)

func TestGroupsFollowTheOrderOfGoTest(t *testing.T) {
	// A capital letter is a test with goroutines, and a digit is a parallel one.
	for tests, want := range map[string]string{
		"A": "", "abC": "", "Ab": "Ab", "A1b": "Ab1", "Abcdefgh": "Abcdefgh", "AbcdefgHi": "AbcdefgH Hi",
		"abcdefghIj": "hIj",
	} {
		var members []member
		for _, c := range tests {
			members = append(members, member{string(c), c >= 'A' && c <= 'Z', c <= '9'})
		}
		var got []string
		for _, group := range groupsOf(members, 1) {
			got = append(got, strings.Join(group, ""))
		}
		require.Equal(t, want, strings.Join(got, " "), tests)
	}
}

func TestTheFailureOfAGroupBelongsToTheMemberThatFails(t *testing.T) {
	f := explain.Finding{Test: gotest.GroupOf("TestA", "TestB", "TestC")}
	require.Equal(t, "^(TestA|TestB|TestC)$", gotest.PatternOf(f.Test))
	nameNeighbors(&f, records.Log{})
	require.Equal(t, explain.Finding{Test: "TestC", Neighbors: []string{"TestA", "TestB"}}, f)
	nameNeighbors(&f, records.Log{Entries: []records.Entry{{Kind: records.Failed, Name: "TestB/sub"}}})
	require.Equal(t, explain.Finding{Test: "TestB", Neighbors: []string{"TestA", "TestC"}}, f)

	for _, name := range []string{gotest.GroupOf("TestA"), "TestA", "TestA/a+b"} {
		alone := explain.Finding{Test: name}
		nameNeighbors(&alone, records.Log{})
		require.Equal(t, explain.Finding{Test: strings.TrimSuffix(name, "+")}, alone)
	}
}
