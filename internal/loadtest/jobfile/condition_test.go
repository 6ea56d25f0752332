package jobfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

func TestConditionsAreReadAsPeopleWriteThem(t *testing.T) {
	const second = float64(time.Second)
	for text, want := range map[string]threshold.Condition{
		"p95 < 400ms":  {Name: "p95", Bound: "< 400ms", Quantile: 0.95, Operator: "<", Limit: 0.4 * second},
		"p(95)<400 ms": {Name: "p(95)", Bound: "< 400 ms", Quantile: 0.95, Operator: "<", Limit: 0.4 * second},
		"P99.9 ≤ 1s":   {Name: "P99.9", Bound: "<= 1s", Quantile: 0.999, Operator: "<=", Limit: second},
		"avg < 1m":     {Name: "avg", Bound: "< 1m", Figure: threshold.Mean, Operator: "<", Limit: 60 * second},
		"max<=2s":      {Name: "max", Bound: "<= 2s", Quantile: 1, Operator: "<=", Limit: 2 * second},
		"error_rate < 1%": {Name: "error_rate", Bound: "< 1%", Figure: threshold.ErrorRate, Operator: "<",
			Limit: 0.01},
		"error_rate < 0,5%": {Name: "error_rate", Bound: "< 0,5%", Figure: threshold.ErrorRate, Operator: "<",
			Limit: 0.005},
		"rate > 95%":     {Name: "rate", Bound: "> 95%", Figure: threshold.SentRate, Operator: ">", Limit: 0.95},
		"rate >= 950/s":  {Name: "rate", Bound: ">= 950/s", Figure: threshold.PerSecond, Operator: ">=", Limit: 950},
		"errors < 1_000": {Name: "errors", Bound: "< 1_000", Figure: threshold.Errors, Operator: "<", Limit: 1000},
		"errors <= 5 or abort": {
			Name: "errors", Bound: "<= 5", Figure: threshold.Errors, Operator: "<=", Limit: 5, Abort: true,
			After: abortAfter,
		},
		"p50{a, b} < 1s or abort after 30s": {
			Name: "p50{a, b}", Bound: "< 1s", Quantile: 0.5, Operator: "<", Limit: second, Abort: true,
			After: 30 * time.Second, Selector: "a, b",
		},
	} {
		got, err := ParseCondition(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
}

func TestWrongConditionsSayWhatToWrite(t *testing.T) {
	for text, want := range map[string]string{
		"":                             "must be a figure",
		"p95":                          "must be a figure",
		"p95 == 400ms":                 "must be a figure",
		"p95 < 400":                    "400 has no unit: write 400s, 400m or 400ms",
		"response_duration < 1s":       "must be p50, p95, p99.9",
		"error_rate < 0.01":            "or 1%",
		"error_rate < 0%":              "nothing is below 0%: write <= 0%",
		"success_rate > 100%":          "nothing is above 100%: write >= 100%",
		"rate > 95":                    "like 95%, or a rate, like 950/s",
		"errors < few":                 "must be a whole number",
		"requests > 100 or abort":      "leave out abort",
		"rate > 95/s or abort":         "leave out abort",
		"p95 < 400ms or abort after 5": "has no unit",
	} {
		_, err := ParseCondition(text)
		require.ErrorContains(t, err, want, text)
	}
}

func TestConditionsNameAPartOfTheJob(t *testing.T) {
	workflows, datacenters := []string{"login", "a,b", "b"}, []string{"dc-a"}
	for part, want := range map[string]threshold.Part{
		"login":                             {Workflow: "login"},
		"a,b":                               {Workflow: "a,b"},
		"dc-a":                              {Datacenter: "dc-a"},
		"login, dc-a":                       {Workflow: "login", Datacenter: "dc-a"},
		"workflow:b, datacenter:dc-a":       {Workflow: "b", Datacenter: "dc-a"},
		`workflow: "login", step: "add it"`: {Workflow: "login", Step: "add it"},
		"step:pay, dc-a":                    {Step: "pay", Datacenter: "dc-a"},
	} {
		c := threshold.Condition{Selector: part}
		require.NoError(t, c.Resolve(workflows, datacenters), part)
		require.Equal(t, want, c.Of, part)
	}
	for part, want := range map[string]string{
		"logout":          "no workflow logout, only login, a,b, b",
		"datacenter:dc-z": "no datacenter dc-z, only dc-a",
		"url:":            "must be the name of a workflow",
	} {
		c := threshold.Condition{Selector: part}
		require.ErrorContains(t, c.Resolve(workflows, datacenters), want)
	}
	c := threshold.Condition{Selector: "datacenter:any"}
	require.NoError(t, c.Resolve(workflows, nil), "without a list of datacenters, any name is accepted")
}

func TestThresholdsInAJobFile(t *testing.T) {
	const rest = "\nname: j\ntarget: builtin\nworkflows: [{name: login, rate: 1/s, duration: 10s}]\n"
	for text, want := range map[string]int{
		"thresholds:\n  - p95 < 400ms\n  - p99{login} < 1s\n  - error_rate < 1% or abort": 3,
		"thresholds: p95 < 400ms":                               1,
		"thresholds: {worker_lost: 0%, require: [p95 < 400ms]}": 1,
		"thresholds: {worker_lost: 0%}":                         0,
	} {
		job, err := Parse("job", []byte(text+rest))
		require.NoError(t, err, text)
		require.Len(t, job.Thresholds.Conditions, want, text)
		require.Equal(t, want < 2 && text[12] == '{', job.Thresholds.Stated["worker_lost"], text)
		require.Equal(t, 0.01, job.Thresholds.NotStarted, "the defaults stay")
	}
	for text, want := range map[string]string{
		"thresholds: [p95 < 400]":              `job:1:14: thresholds[0]: "p95 < 400": 400 has no unit`,
		"thresholds: ['p95{logout} < 1s']":     "no workflow logout",
		"thresholds: [p95 < 1s]\nwarm_up: 10s": "warm_up: 10s: must be shorter than the load: 10s",
		"thresholds: ['p95{step:pay} < 1s']":   "there is no step pay: the workflow has no steps",
		"thresholds: [{p95: 1s}]":              "must be a text, like p95 < 400ms",
		"thresholds: {p95: 400ms}":             "unknown key",
	} {
		_, err := Parse("job", []byte(text+rest))
		require.ErrorContains(t, err, want, text)
	}
}

func TestThresholdsOfStepsAndWarmUpsFitTheJob(t *testing.T) {
	const workflows = "\nname: j\ntarget: builtin\nworkflows:\n" +
		"  - {name: buy, rate: 1/s, duration: 10s, steps: [{name: home}, {name: pay}]}\n" +
		"  - {name: browse, rate: 1/s, duration: 10s}\n"
	_, err := Parse("job", []byte("thresholds: ['p95{step:pay} < 1s', 'p95{buy, step:home} < 1s']"+workflows))
	require.NoError(t, err)
	_, err = Parse("job", []byte("thresholds: ['p95{step:payment} < 1s']"+workflows))
	require.ErrorContains(t, err, "there is no step payment, only home, pay")
	_, err = Parse("job", []byte("warm_up: 12s\nthresholds: [p95 < 1s]"+workflows))
	require.ErrorContains(t, err, "must be shorter than the load: 10s", "both workflows run at the same time")
}
