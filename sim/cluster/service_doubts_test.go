package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/db/equivalence"
)

func TestOnlyThe503OfALimiterIsExcused(t *testing.T) {
	ok := equivalence.Response{Outcome: equivalence.Responded}
	failed := func(text string) equivalence.Response {
		return equivalence.Response{Outcome: equivalence.Errored, Text: "status " + text}
	}
	for name, c := range map[string]struct {
		own, other equivalence.Response
		took       time.Duration
		want       bool
	}{
		"a limiter":      {failed("503 busy"), ok, 0, true},
		"another status": {failed("500"), ok, 0, false},
		"a conflict":     {failed("503 could not serialize access"), ok, 0, false},
		"a deadlock":     {failed("503"), ok, time.Second, false},
		"none is let in": {failed("503"), failed("503"), 0, false},
	} {
		s := serviceCheck{baseline: true}
		s.timing = timing{took: []time.Duration{c.took}, responses: []equivalence.Response{c.own, c.other}}
		excused, err := s.isExcused(nil, 0, nil)
		require.NoError(t, err)
		require.Equal(t, c.want, excused, name)
	}
}
