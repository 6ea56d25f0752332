package jobfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestKeysOfOtherToolsGetAHint(t *testing.T) {
	const valid = "workflows: [{name: a, rate: 1/s, duration: 1s, tags: {team: shop}}]\n"
	for text, want := range map[string]string{
		"scenarios: {a: {}}":                                  "scenarios: unknown key: write workflows",
		"workflows: [{name: a, vus: 3}]":                      "vus: unknown key: write users",
		"workflows: [{name: a, startTime: 3s}]":               "[0/s:30s, 100/s:1m]",
		"workflows: [{name: a, http: {query: {a: b}}}]":       "write it in the url",
		"workflows: [{name: a, http: {http: {}}}]":            "must be one of method",
		valid + "thresholds: ['http_req_failed < 0.01']":      "write error_rate < 1%",
		valid + "thresholds: ['p95{name:a} < 1s']":            "no workflow or step has the tag name: a",
		"workflows: [{name: a, users: 2}]":                    "duration: missing",
		"workflows: [{name: a, users: 2, iterations: 0}]":     "duration: missing",
		"workflows: [{name: a, rate: 2/s, iterations: 1000}]": "duration: missing",
	} {
		_, err := Parse("job", []byte("name: j\ntarget: builtin\n"+text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestUsersWithIterationsNeedNoDuration(t *testing.T) {
	for _, text := range []string{
		"workflows: [{name: a, users: 2, iterations: 5}]",
		"workflows: [{name: a, iterations: 5, users: 2}]",
		"users: 2\niterations: 5\nworkflows: [{name: a}]",
	} {
		job, err := Parse("job", []byte("name: j\ntarget: builtin\n"+text))
		require.NoError(t, err, text)
		plan := job.Spec.Workflows[0].Plan
		require.Equal(t, 10*time.Minute, plan.Duration)
		require.EqualValues(t, 5, plan.Iterations)
	}
}
