package load_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/url"
	"strings"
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
	require.Same(t, &tally, load.Target{}.WithoutSecrets(&tally), "without secrets it costs nothing")
}

func TestEscapedSecretsAreMasked(t *testing.T) {
	const secret = `k/7+"é <&%41😀`
	target := load.Target{Secrets: []load.Value{{Name: "secrets.A", Value: secret}}}
	inJSON := func(s string) string {
		text, err := json.Marshal(s)
		require.NoError(t, err)
		return strings.ReplaceAll(string(text[1:len(text)-1]), "/", `\/`)
	}
	escapes := []func(string) string{inJSON, url.QueryEscape, url.PathEscape, html.EscapeString}
	forms := []string{
		secret, `k\u002F7\u002b\"\u00e9 <&%41\ud83d\uDE00`, `k\x2f7+\"\xc3\xa9 <&%41😀`,
		`k&sol;7&#43;&quot;&eacute; &#x3C;&amp;%41&#128512;`, `%6b%2f7+"%c3%a9%20<&%2541😀`,
	}
	for _, inner := range escapes {
		for _, outer := range escapes {
			forms = append(forms, inner(secret), outer(inner(secret)))
		}
	}
	for _, form := range forms {
		require.Equal(t, `a\/%20 ***, *** &lt;`, target.Mask(`a\/%20 `+form+", "+form+" &lt;"), form)
	}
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
