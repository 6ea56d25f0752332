package load_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestWhatIsRecordedHasNoSecrets(t *testing.T) {
	target := load.Target{Secrets: []load.Value{
		{Name: "secrets.A", Value: "pass"}, {Name: "secrets.B", Value: "passé 1"},
	}}
	var tally load.Tally
	recorder := target.WithoutSecrets(&tally)
	refused := errors.New("refused")
	sample := load.Sample{Outcome: stats.Failed, Cause: "no user pass", Err: fmt.Errorf("%w: pass%%C3%%A9+1", refused)}
	recorder.Released(1)
	recorder.Step("login pass", sample)
	recorder.Done(sample)
	var got stats.Tally
	position, _ := tally.Drain(&got)
	require.EqualValues(t, 1, position)
	require.Equal(t, stats.Causes{{
		Outcome: stats.Failed, Name: "no user ***", Count: 1, Example: "refused: ***",
	}}, got.Causes)
	require.Equal(t, "login ***", got.Steps[0].Name)
}

// cells are the values that a user has, such as the cells of its row in a data file.
type cells []load.Value

func (c cells) EachValue(visit func(load.Value)) {
	for _, v := range c {
		visit(v)
	}
}

func TestAWorkerHidesTheCredentialsOfARequestWhereverTheyAre(t *testing.T) {
	target := load.Target{
		Proxy: "http://ann:of-the-proxy@127.0.0.1:3128", Provide: []load.Provide{{Name: "t", Pointer: "/access_token"}},
	}
	const echo = "ann: of-the-proxy, of-the-row, of-a-step, of-the-query"
	var tally load.Tally
	target.WithoutSecrets(&tally).Done(load.Sample{
		Outcome: stats.Failed, Cause: "no of-the-row", Err: errors.New(echo),
		Values: cells{
			{Name: "user", Value: "ann"}, {Name: "Password", Value: "of-the-row"}, {Name: "t", Value: "of-a-step"},
		},
		Exchange: &load.Exchange{Exchange: stats.Exchange{
			URL: "/a?api_key=of-the-query", Status: 500, Answer: stats.Content{Body: echo},
		}},
	})
	var got stats.Tally
	tally.Drain(&got)
	require.Equal(t, "no ***", got.Causes[0].Name)
	require.Equal(t, "ann: ***, ***, ***, ***", got.Causes[0].Example)
	require.Equal(t, "ann: ***, ***, ***, ***", got.Failures[0].Answer.Body)
	require.Equal(t, "/a?api_key=***", got.Failures[0].URL)
}

func TestRedactingASuccessAllocatesNothing(t *testing.T) {
	recorder := load.Target{}.WithoutSecrets(&load.Tally{})
	require.Zero(t, testing.AllocsPerRun(100, func() { recorder.Done(load.Sample{Status: 200}) }))
}

func TestCredentialsAreRecognizedByTheHeadersName(t *testing.T) {
	for name, want := range map[string]bool{
		"Authorization": true, "proxy-authorization": true, "COOKIE": true, "Set-Cookie": true, "X-Api-Key": true,
		"X-CSRF-Token": true, "X-Session-Id": true, "Accept": false, "Idempotency-Key": false, "": false,
	} {
		require.Equal(t, want, load.Header{Name: name, Value: "token"}.IsCredential(), name)
	}
}

func TestASecretIsFoundByItsNameOnly(t *testing.T) {
	target := load.Target{Secrets: []load.Value{{Name: "key", Value: "abc"}, {Name: "pin"}}}
	for name, want := range map[string]bool{"key": true, "pin": true, "abc": false, "ke": false} {
		require.Equal(t, want, target.HasSecret(name), name)
	}
}
