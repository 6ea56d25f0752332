package jobfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestWorkflowsShareALoadByWeight(t *testing.T) {
	job, err := Parse("job.yaml", []byte(`
name: shop
target: http://127.0.0.1
workflows:
  - {name: login, rate: 1/s, duration: 1s}
  - {name: browse, weight: 7, after: [login]}
  - {name: search, weight: 2, after: [login]}
  - {name: buy, after: [login]}
stages: [0..10/s:10s, 10/s:5s]
arrivals: poisson
`))
	require.NoError(t, err)
	var planned []uint64
	for _, w := range job.Spec.Workflows {
		planned = append(planned, w.Plan.Arrivals())
	}
	require.Equal(t, []uint64{1, 70, 20, 10}, planned)
	browse, buy := job.Spec.Workflows[1].Plan, job.Spec.Workflows[3].Plan
	require.Equal(t, browse.Seed, buy.Seed, "they share the arrivals")
	require.NotZero(t, buy.Seed)

	job, err = Parse("job.yaml", []byte("name: a\ntarget: http://127.0.0.1\nusers: 20\nduration: 1m\npause: 1s\n"+
		"workflows: [{name: a, weight: 3}, {name: b}]\n"))
	require.NoError(t, err)
	require.EqualValues(t, 15, job.Spec.Workflows[0].Plan.Users())
	require.Equal(t, time.Second, job.Spec.Workflows[1].Plan.Pause)

	job, err = Parse("job.yaml", []byte("name: a\ntarget: http://127.0.0.1\nrate: 5/s\nduration: 1m\n"+
		"workflows: [{name: a}]\n"))
	require.NoError(t, err)
	require.Equal(t, load.Plan{Rate: load.PerSecond(5), Duration: time.Minute}, job.Spec.Workflows[0].Plan)
}

func TestMistakesWithASharedLoad(t *testing.T) {
	for file, want := range map[string]string{
		"rate: 5/s\nworkflows: [{name: a}]":                                        "duration: missing: write",
		"rate: 5/s\nduration: 1s\nworkflows: [{name: a, rate: 1/s, duration: 1s}]": "3:7: rate: no workflow uses it",
		"workflows: [{name: a, rate: 1/s, duration: 1s, weight: 2}]":               "write them there",
		"workflows: [{name: a, weight: 2}]":                                        "write them there",
		"rate: 5/s\nduration: 1s\nworkflows: [{name: a, weight: 0}, {name: b}]":    "1 to 1048576",
		"rate: 5/s\nduration: 1s\nworkflows: [{name: a, after: [b]}, {name: b}]":   "they start together",
		"rate: 20000000/s\nduration: 1s\nworkflows: [{name: a}]":                   "3:7: rate: ",
		"duration: 1s\nworkflows: [{name: a}]":                                     "workflows[0].rate: missing",
		"users: 5\nrate: 1/s\nduration: 1s\nworkflows: [{name: a}]":                "leave it out: users wait",
	} {
		_, err := Parse("job.yaml", []byte("name: a\ntarget: http://127.0.0.1\n"+file))
		require.ErrorContains(t, err, want, file)
	}
}
