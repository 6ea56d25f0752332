package manual_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The service sends mail to a host that no simulated node stands in for, and ignores the error. The report must name
// that host as not checked.
func TestRacesNamesAHostWithoutAStandIn(t *testing.T) {
	need.Full(t)
	_, windtunnel := copyLibrary(t)
	printed := windtunnel(0, "races", "notes.yaml", "--seeds=1", "--run=bill,bill$", "--", ".")
	require.Regexp(t, `not checked: .*calls to post.test:587, which has no stand-in`, printed)
}

// numberingRoute is a route that can give two invoices the same number. The random suffix makes the values differ
// anyway, which hides the race.
const numberingRoute = `package main

import ("fmt"; "math/rand/v2"; "net/http")

func init() {
	route("number", func(*http.Request) {
		rows("INSERT INTO audit VALUES ($1)", fmt.Sprintf("INV-%04d-%016x", rows("SELECT FROM audit")+1, rand.Uint64()))
	})
}
`

func TestRacesNamesWhatItsOrdersHaveNotCompared(t *testing.T) {
	need.Full(t)
	folder, windtunnel := copyLibrary(t)
	const job = "name: numbers\ntarget: http://localhost:8080\n" +
		"workflows: [{name: day, steps: [{name: number, http: {method: POST, url: /number}}]}]\n"
	for name, text := range map[string]string{"numbers.go": numberingRoute, "numbers.yaml": job} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	printed := windtunnel(0, "races", "numbers.yaml", "--seeds=1", "--run=number,number$", "--", ".")
	require.Regexp(t, `not checked: .*the number within the random words of audit.line`, printed)
}
