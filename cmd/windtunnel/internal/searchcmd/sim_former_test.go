package searchcmd

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheNamesOfFormerScriptsSelectGeneratedScenarios(t *testing.T) {
	for successor, names := range formerScenarios {
		chosen, err := chosenScenarios(append([]string{successor}, names...))
		require.NoError(t, err)
		for i, name := range names {
			require.Equal(t, name, chosen[1+i].ID)
			require.Equal(t, chosen[0].Line, chosen[1+i].Line, name)
		}
	}
}
