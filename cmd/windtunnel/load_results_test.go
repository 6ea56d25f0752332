package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// A gate stores the same result that `run` writes, also after it has forgotten the job. Other clients can list, fetch,
// compare and view that result.
func TestAGateKeepsResults(t *testing.T) {
	t.Parallel()
	kept := filepath.Join(t.TempDir(), "kept")
	// start runs a windtunnel command as a server until the test ends.
	gate := start(t, "gate", "--listen", "127.0.0.1:0", "--results", kept, "--retention", "5s", "--web", "127.0.0.1:0")
	at := regexp.MustCompile(`listens on (\S+)`).FindStringSubmatch(gate.firstLine)[1]
	site := gate.awaitMatch(t, `see (http://\S+)/`)
	manager := start(t, "manager", "--datacenter", "dc", "--listen", "127.0.0.1:0", "--gate", at)
	managerAt := regexp.MustCompile(`listens on ([^\s,]+)`).FindStringSubmatch(manager.firstLine)[1]
	start(t, "worker", "--name", "a", "--cores", "2", "--manager", managerAt)

	out := filepath.Join(t.TempDir(), "results.json")
	job := strings.NewReplacer("name: short", "name: <i>short</i>", "dc-a, dc-b", "dc").Replace(shortJob)
	code, said, problems := windtunnel(t, "run", jobFile(t, job), "--gate", at, "--out", out)
	require.Zero(t, code, "%s%s", said, problems)
	own, err := results.Read(out)
	require.NoError(t, err)

	code, said, problems = windtunnel(t, "results", "--gate", at)
	require.Zero(t, code, problems)
	require.Regexp(t, own.Job+` +\S+ \S+ +passed +120 +0 .*<i>short</i>`, said)
	code, said, problems = windtunnel(t, "results", own.Job, "--gate", at)
	require.Zero(t, code, problems)
	fetched, err := results.Parse("kept", []byte(said))
	require.NoError(t, err)
	fetched.Started = own.Started // the stored start time comes from the gate's clock
	require.Equal(t, own, fetched)
	code, said, problems = windtunnel(t, "compare", out, own.Job, "--gate", at)
	require.Zero(t, code, problems)
	require.Contains(t, said, "error_rate  0 %")
	code, _, problems = windtunnel(t, "results", "nosuch", "--gate", at)
	require.Equal(t, 2, code)
	require.Contains(t, problems, "this gate has no result of job nosuch")

	require.Contains(t, get(t, site+"/results"), "&lt;i&gt;short&lt;/i&gt;")
	require.Contains(t, get(t, site+"/results/"+own.Job), ">passed<")
}
