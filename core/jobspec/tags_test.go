package jobspec_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
)

func TestTagsCannotUseReservedNames(t *testing.T) {
	for want, tags := range map[string][]load.Tag{
		"":                                   {{Name: "team", Value: "für alle"}, {Name: "page"}},
		`workflows[1].tags: "a b": must be`:  {{Name: "a b"}},
		"workflows[1].tags.step: reports":    {{Name: "step"}},
		"workflows[1].tags.a: must have one": {{Name: "a"}, {Name: "a"}},
		"workflows[1].tags.a: 257 bytes":     {{Name: "a", Value: strings.Repeat("x", 257)}},
		"workflows[1].tags: 17 of them":      make([]load.Tag, 17),
	} {
		spec := chain(2) // a valid job with two workflows
		spec.Workflows[1].Tags = tags
		if err := jobspec.Validate(&spec); want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
}
