package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSentinelsAgreeOnlyWithoutAFailover(t *testing.T) {
	settled := func(sentinel, primary string) sentinelView {
		return sentinelView{sentinel: sentinel, primary: primary, flags: "master"}
	}
	down := sentinelView{sentinel: "s2", primary: "r1", flags: "s_down,master"}
	for want, views := range map[string][]sentinelView{
		"r2":                                     {settled("s1", "r2"), settled("s3", "r2")},
		"only 1 of 3 respond":                    {settled("s1", "r1")},
		"s1 names r1, and s3 names r2":           {settled("s1", "r1"), settled("s2", "r1"), settled("s3", "r2")},
		"for s2, r1 has the flags s_down,master": {settled("s1", "r1"), down},
	} {
		got, err := agreedPrimary(views, 3)
		if err != nil {
			got = err.Error()
		}
		require.Equal(t, want, got)
	}
}
