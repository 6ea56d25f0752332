package jobfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

// overridden parses a job with the given workflows, and applies the flags in o. It also returns the notes for the user.
func overridden(t *testing.T, workflows string, o Override) (*Job, []string, error) {
	t.Helper()
	job, err := Parse("job.yaml", []byte(`{name: a, target: "http://a", warm_up: 5s, thresholds: {require: [p95 < 1s]},
  workflows: [`+workflows+`]}`))
	require.NoError(t, err)
	notes, err := o.Apply(job)
	return job, notes, err
}

func TestALoadIsReplacedByFlags(t *testing.T) {
	const constant = `{name: a, rate: 50/s, duration: 1m, arrivals: poisson, http: {url: /}}`
	const ramp = `{name: a, stages: ["0..50/s:30s", "50/s:1m"], http: {url: /}}`
	const users = `{name: a, users: 20, pause: 1s, duration: 1m, http: {url: /}}`
	const growing = `{name: a, users: "0..20:1m", pause: 1s, http: {url: /}}`
	for _, c := range []struct {
		workflow string
		Override
		rate  load.Rate
		takes time.Duration
		users uint64
	}{
		{constant, Override{Rate: "2/m"}, load.Rate{Count: 2, Per: time.Minute}, time.Minute, 0},
		{constant, Override{For: "10s"}, load.PerSecond(50), 10 * time.Second, 0},
		{ramp, Override{Rate: "2/s"}, load.PerSecond(2), 90 * time.Second, 0},
		{ramp, Override{Rate: "2/s", For: "10s"}, load.PerSecond(2), 10 * time.Second, 0},
		{users, Override{Users: "3"}, load.Rate{}, time.Minute, 3},
		{users, Override{For: "10s"}, load.Rate{}, 10 * time.Second, 20},
		{growing, Override{Users: "3", For: "10s"}, load.Rate{}, 10 * time.Second, 3},
	} {
		job, notes, err := overridden(t, c.workflow, c.Override)
		require.NoError(t, err, c)
		require.Empty(t, notes)
		plan := job.Spec.Workflows[0].Plan
		require.Equal(t, c.rate, plan.Rate, c)
		require.Equal(t, c.takes, plan.Duration, c)
		if c.users > 0 {
			require.Equal(t, []load.Stage{{From: c.users, To: c.users, For: c.takes}}, plan.Stages, c)
			require.Equal(t, time.Second, plan.Pause)
		} else {
			require.Empty(t, plan.Stages, c)
		}
		require.Equal(t, c.workflow == constant, plan.Seed != 0, "Poisson arrivals keep their seed")
	}
	job, notes, err := overridden(t, constant+","+users[:8]+"b"+users[8:], Override{Rate: "2/s", Users: "1", For: "1s"})
	require.NoError(t, err)
	require.Equal(t, []string{"the warm-up of 5s is left out: the load takes 1s"}, notes)
	require.EqualValues(t, 2, job.Spec.Workflows[0].Plan.Arrivals())
	require.EqualValues(t, 1, job.Spec.Workflows[1].Plan.Users())

	for _, c := range []struct {
		workflow string
		Override
		want string
	}{
		{ramp, Override{For: "10s"}, "workflow a has stages with their own times: add --rate to --for"},
		{growing, Override{For: "10s"}, "workflow a has stages with their own times: add --users to --for"},
		{constant, Override{Iterations: "3"}, "--iterations: this job has a rate"},
		{constant, Override{Users: "2"}, "--users: this job has a rate, not a number of users: use --rate"},
		{users, Override{Rate: "2/s"}, "--rate: this job has users, who have no rate: use --users"},
		{users, Override{Users: "0"}, `--users: "0": must be at least 1`},
		{constant, Override{Rate: "2"}, `--rate: "2": has no time: write 2/s`},
		{constant, Override{For: "0s"}, `--for: "0s": must be over 0`},
		{constant, Override{Rate: "99999999/s"}, "with this load, the job is not valid: "},
	} {
		_, _, err := overridden(t, c.workflow, c.Override)
		require.ErrorContains(t, err, c.want)
	}
}

func TestIterationsAreOverridden(t *testing.T) {
	job, _, err := overridden(t, "{name: a, users: 2, duration: 1m}", Override{Iterations: "3"})
	require.NoError(t, err)
	require.EqualValues(t, 3, job.Spec.Workflows[0].Plan.Iterations)
}
