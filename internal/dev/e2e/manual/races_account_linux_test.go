package manual_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// Each step of the journey ends.yaml makes a run of the sample library service end in another way, such as a panic or a
// hang. Every run must be counted as passed, failed or set aside.
func TestRacesAccountsForEachRunOfTheLibraryService(t *testing.T) {
	need.Full(t)
	_, windtunnel := copyLibrary(t)
	printed := windtunnel(1, "races", "ends.yaml", "--seeds=1", "--shrink=0", "--skip=:", "--json", "--", ".")
	accounts := map[string]account.Account{}
	for text := range strings.Lines(printed) {
		var line struct {
			Type, Test string
			Account    account.Account
		}
		if json.Unmarshal([]byte(text), &line) == nil && line.Type == "test" {
			require.Zero(t, line.Account.Missing(), text)
			step, _, _ := strings.Cut(line.Test, ",")
			accounts[step] = line.Account
		}
	}
	t.Log(accounts)
	for _, step := range []string{"exit", "signal", "panic", "hang", "error"} {
		require.Positive(t, accounts[step].Failed, "%s\n%s", step, printed)
	}
	// Throttled runs have met a rate limiter. OnlyReused and Discarded count the runs that have failed only in a
	// cluster that earlier runs had used, and the runs that were discarded with such a cluster.
	require.Positive(t, accounts["limit"].Count(account.Throttled), printed)
	require.Positive(t, accounts["age"].Count(account.Reason(account.OnlyReused)), printed)
	require.Positive(t, accounts["age"].Count(account.Discarded), printed)
	verdict, _ := accounts["refuse"].Verdict()
	require.Equal(t, account.Passes, verdict, printed)
	require.Regexp(t, `set aside: .* failed only in a reused cluster .* throttled`, printed)
}

func TestRacesHandlesTheMailsAndSecretsOfTheLibraryService(t *testing.T) {
	_, windtunnel := copyLibrary(t)
	printed := windtunnel(1, "races", "notes.yaml", "--node=post.test", "--node=idle.test", "--seeds=1", "--shrink=0",
		"--run=bill,bill$|burn,burn$|reveal,reveal$", "--", ".")
	require.Contains(t, printed, "bill,bill: wrong data in post.test (calls)")
	require.Contains(t, printed, `"reveal" twice: secret handed out twice`)
	require.Equal(t, 2, strings.Count(printed, "--- FAIL"), printed)
	require.Regexp(t, `not checked: .*calls or mail to idle.test \(`, printed)
}
