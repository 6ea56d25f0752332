package explore_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestChoicesAreGroupedByStreamAndSortedByNumber(t *testing.T) {
	choices := explore.Choices{"pick a>b 10": 1, "pick a>b 9": 3, "fault disk 0": 2}
	text, err := choices.MarshalJSON()
	require.NoError(t, err)
	require.Equal(t, `{"fault disk":"0=2","pick a>b":"9=3 10=1"}`, strings.TrimSpace(string(text)))
	read := explore.Choices{"earlier 1": 1}
	require.NoError(t, read.UnmarshalJSON(text))
	require.Equal(t, choices, read)

	_, err = explore.Choices{"pick a": 1}.MarshalJSON()
	require.EqualError(t, err, `choice "pick a" does not end in its number`)
	for line, want := range map[string]string{
		"1":       `"1" is not number=answer`,
		"x=1":     `"x=1" is not number=answer`,
		"1=-1":    `"1=-1" is not number=answer`,
		"1=2 1=3": "1 is there twice",
	} {
		require.EqualError(t, read.UnmarshalJSON([]byte(`{"pick a":"`+line+`"}`)), `choices["pick a"]: `+want)
	}
}
