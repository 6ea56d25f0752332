package journey

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

func TestCurlDecodesProvidedValues(t *testing.T) {
	need.Program(t, "perl")
	folder := t.TempDir()
	headers := "Location: /carts/17?new\r\nSet-Cookie: xsrf=a%2Bb+%3d; Secure\r\n"
	require.NoError(t, os.WriteFile(filepath.Join(folder, "headers"), []byte(headers), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "body"), []byte(`value="é&#43;&#x2F;&amp;lt;"`), 0o600))
	for want, p := range map[string]load.Provide{
		"17":      {Header: "location", Pattern: `/(\d+)`},
		"a+b+=":   {Cookie: "xsrf", Decode: "url"},
		"é+/&lt;": {Pattern: `value="(.*)"`, Decode: "html"},
	} {
		var w curlWriter
		w.extract(p) // writes shell commands that put the value into the variable v1_
		shell := exec.CommandContext(t.Context(), "sh", "-ec", w.String()+`printf %s "$v1_"`)
		shell.Dir = folder
		got, err := shell.Output()
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
}

// Script.Curl writes a shell script that reproduces a race with curl, in repeated rounds. Here the server accepts only
// one registration, and its eighth payment fails. Each case sets one of the script's environment variables.
func TestCurlRepeatsAGroupUntilTheRaceShows(t *testing.T) {
	need.Program(t, "curl")
	var registrations, logins, payments, sessions atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/register" && registrations.Add(1) > 1:
			w.WriteHeader(http.StatusConflict)
		case r.URL.Path == "/login":
			w.Header().Set("Set-Cookie", fmt.Sprint("session=", logins.Add(1)%2))
		case r.URL.Path == "/pay" && payments.Add(1) == 8:
			w.WriteHeader(http.StatusInternalServerError)
		}
		if r.URL.Path == "/pay" && r.Header.Get("Cookie") == "session=0" {
			sessions.Add(1)
		}
	}))
	defer server.Close()
	script, err := journeysOf(t, step("register", "/register"), step("login", "/login"), step("pay", "/pay")).
		Script(Group{Steps: []string{"pay", "pay:browser"}, Login: []string{"login:browser"}})
	require.NoError(t, err)
	symptom := SymptomOf([]equivalence.Response{{Status: 500}, {Status: 200}},
		equivalence.Verdict{Finding: equivalence.ServerError})
	for variable, want := range map[string]string{
		"ROUNDS=9": "round 4 has the responses of the failure", "ROUNDS=2": "has not shown in 2 rounds",
		"CHECK=[ ! -f reset ]": "CHECK fails after round 2", "TMPDIR=/missing": "mktemp",
	} {
		registrations.Store(0)
		payments.Store(0)
		sessions.Store(0)
		shell := exec.CommandContext(t.Context(), "sh", "-c", script.Curl("it", Verdict{Symptom: symptom}))
		shell.Dir = t.TempDir()
		shell.Env = append(os.Environ(), "TARGET="+server.URL, "no_proxy=*", "RESET=touch reset", variable)
		printed, _ := shell.CombinedOutput() // The output has the result.
		require.Contains(t, string(printed), want)
		require.Equal(t, payments.Load(), 2*sessions.Load(), "each browser pays once in a round")
		require.NoFileExists(t, filepath.Join(shell.Dir, "body"))
	}
}

// The service is correct, but the script's first round leaves enough money for both withdrawals of the second round.
// The script must not take their success for the race.
func TestCurlConfirmsNoRaceOnACorrectService(t *testing.T) {
	need.Program(t, "curl")
	var mu sync.Mutex
	var balance, refusal int
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case r.URL.Path == "/deposit":
			balance += 100
		case balance < 60:
			w.WriteHeader(refusal)
		default:
			balance -= 60
		}
	}))
	defer server.Close()
	script, err := journeysOf(t, step("deposit", "/deposit"), step("take", "/take")).
		Script(Group{Steps: []string{"take", "take"}})
	require.NoError(t, err)
	for _, c := range []struct {
		balance, refusal int // the balance at the start, and the status with which a withdrawal is refused
		symptom          Symptom
		want             string
	}{
		{0, 422, Symptom{Statuses: []int{200, 200}}, "a later round proves nothing without RESET or CHECK"},
		{20, 422, Symptom{Statuses: []int{200, 200}, EqualBodies: true}, "only CHECK can prove"},
		{-30, 500, Symptom{Statuses: []int{200, 500}}, "so have requests that are sent in a row"},
	} {
		mu.Lock()
		balance, refusal = c.balance, c.refusal
		mu.Unlock()
		shell := exec.CommandContext(t.Context(), "sh", "-c", script.Curl("it", Verdict{Symptom: c.symptom}))
		shell.Env = append(os.Environ(), "TARGET="+server.URL, "no_proxy=*")
		printed, err := shell.CombinedOutput()
		require.NoError(t, err, "%s", printed)
		require.Contains(t, string(printed), c.want)
		require.NotContains(t, string(printed), "has the responses of the failure")
	}
}
