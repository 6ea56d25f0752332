package jobfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func parseWorkflow(t *testing.T, keys string) (load.Plan, error) {
	t.Helper()
	job, err := Parse("f", []byte("name: j\ntarget: builtin\nworkflows:\n  - name: w\n    "+keys+"\n"))
	if err != nil {
		return load.Plan{}, err
	}
	return job.Spec.Workflows[0].Plan, nil
}

func TestStagesAreReadAsPeopleWriteThem(t *testing.T) {
	ramp := load.WithStages(time.Second, load.Stage{To: 100, For: 30 * time.Second},
		load.Stage{From: 100, To: 100, For: time.Minute}, load.Stage{From: 100, For: time.Second})
	for _, keys := range []string{
		"stages: [0..100/s:30s, 100/s:1m, 100..0/s:1s]",
		"stages: 0..100/s:30s,100/s:1m,100..0/s:1s",
		"stages: [0/s..100/s for 30s, 100 rps for 1 min, 100/s .. 0/s : 1 s]",
		"stages: {0..100/s: 30s, 100/s: 1m, 100..0/s: 1s}",
		"stages:\n    - 0..100/s: 30s\n    - 100/s: 1m\n    - 100..0/s: 1s",
		"stages: [{duration: 30s, target: 100/s}, {target: 100/s, duration: 1m}, {target: 0/s, duration: 1s}]",
	} {
		got, err := parseWorkflow(t, keys)
		require.NoError(t, err, keys)
		require.Equal(t, ramp, got, keys)
	}
	mixed, err := parseWorkflow(t, "stages: [30/m..2/s:10s, 0.25/s:1m]")
	require.NoError(t, err)
	require.Equal(t, load.WithStages(4*time.Second, load.Stage{From: 2, To: 8, For: 10 * time.Second},
		load.Stage{From: 1, To: 1, For: time.Minute}), mixed)
}

func TestMistakesInPlansSayWhatToWrite(t *testing.T) {
	for keys, want := range map[string]string{
		"duration: 1s":                                   "workflows[0].rate: missing: write rate: 100/s",
		"rate: 1/s":                                      "workflows[0].duration: missing: write duration: 30s",
		"stages: [1/s:1s]\n    rate: 1/s":                "workflows[0].rate: leave it out",
		"stages: [1/s:1s]\n    duration: 1s":             "workflows[0].duration: leave it out",
		"stages: [30s:100/s]":                            `workflows[0].stages[0]: "30s:100/s": ` + stageForm,
		"stages: [100/s]":                                `workflows[0].stages[0]: "100/s": ` + stageForm,
		"stages: [100:30s]":                              "has no time: write 100/s",
		"stages: [1/s:1s, 0..100/s:30]":                  `stages[1]: "0..100/s:30": has no unit: write 30s`,
		"stages: 1/s:1s,fast:30s":                        `stages[1]: "fast:30s": must be a number of requests`,
		"stages: [0/s:1s]":                               "workflows[0].stages: 0: must be a rate over 0",
		"stages: [1/s:1s, 0..10000001/s:1s]":             "stages[1]: 10000001/s: must be at most 10000000/s",
		"stages: [1/s:400h, 1/s:400h]":                   "duration: 800h0m0s: must be over 0, at most 720h",
		"stages: [1/s:1s, 1/7h:1s, 1/11h:1s]":            "stages[2]: 1/11h0m0s: has no common unit",
		"stages: [{target: 1/s}]":                        "has no duration: write",
		"stages: [{target: 1/s, time: 1s}]":              "must be target or duration",
		"stages: [{target: 100, duration: 1s}]":          "has no time: write 100/s",
		"rate: 1/s\n    duration: 1s\n    arrivals: odd": "must be even or poisson",
	} {
		_, err := parseWorkflow(t, keys)
		require.ErrorContains(t, err, want, keys)
	}
}

func TestUsersAreReadAsPeopleWriteThem(t *testing.T) {
	constant := load.WithUsers(load.Stage{From: 20, To: 20, For: 30 * time.Second})
	constant.Pause, constant.Iterations = time.Second, 5
	ramp := load.WithUsers(load.Stage{To: 20, For: 30 * time.Second}, load.Stage{From: 20, To: 20, For: time.Minute})
	for keys, want := range map[string]load.Plan{
		"{users: 20, duration: 30s, pause: 1s, iterations: 5}":               constant,
		"{iterations: 5, pause: 1s, duration: 30s, users: 20}":               constant,
		"{users: '0..20:30s,20:1m'}":                                         ramp,
		"{users: [0..20:30s, 20 users for 1m]}":                              ramp,
		"{users: [{duration: 30s, target: 20}, {duration: 1m, target: 20}]}": ramp,
	} {
		job, err := Parse("f", []byte("name: j\ntarget: builtin\nworkflows: [{name: w, "+keys[1:]+"]\n"))
		require.NoError(t, err, keys)
		require.Equal(t, want, job.Spec.Workflows[0].Plan, keys)
	}
	for keys, want := range map[string]string{
		"users: 20":                                  "duration: missing: write duration: 30s",
		"users: many\n    duration: 1s":              usersForm,
		"users: 0\n    duration: 1s":                 "users: 0: must be at least 1",
		"users: 100001\n    duration: 1s":            "must be at most 100000",
		"users: 2\n    rate: 1/s":                    "rate: leave it out",
		"users: [2:1s]\n    duration: 1s":            "duration: leave it out",
		"rate: 1/s\n    duration: 1s\n    pause: 1s": "pause: 1s: must be 0 without users",
		"pause: 1s\n    stages: [1/s:1s]":            "pause: 1s: must be 0 without users",
	} {
		_, err := parseWorkflow(t, keys)
		require.ErrorContains(t, err, want, keys)
	}
}

func TestTheSeedOfPoissonArrivalsFollowsFromTheWorkflowName(t *testing.T) {
	seed := func(workflow, arrivals string) uint64 {
		job, err := Parse("f", []byte("name: j\ntarget: builtin\nworkflows:\n  - {name: "+workflow+
			", rate: 1/s, duration: 1s, arrivals: "+arrivals+"}\n"))
		require.NoError(t, err)
		return job.Spec.Workflows[0].Plan.Seed
	}
	require.Zero(t, seed("a", "even"))
	require.NotZero(t, seed("a", "poisson"))
	require.Equal(t, seed("a", "poisson"), seed("a", "Poisson"))
	require.NotEqual(t, seed("a", "poisson"), seed("b", "poisson"))
}
