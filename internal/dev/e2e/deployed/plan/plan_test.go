package plan

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

func readText(t *testing.T, text string) ([]Plan, error) {
	path := filepath.Join(t.TempDir(), "plans.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return Read(path)
}

func TestWrittenAndVariedPlansGiveValidJobFiles(t *testing.T) {
	written, err := Read("../testdata/plans/*.yaml")
	require.NoError(t, err)
	random := rand.New(rand.NewPCG(1, 0))
	for _, p := range written {
		before := p.String()
		for _, v := range []Plan{p, p.Vary(random), p.Vary(random)} {
			_, err := jobfile.Parse("job.yaml", []byte(v.Job("http://test")))
			require.NoError(t, err, v.Job("http://test"))
		}
		require.Equal(t, before, p.String(), "Vary must not change the original plan")
	}
}

// The oracle judges a run by its plan, so a setting that the job file lacks is a false alarm.
func TestEachSettingOfAWorkflowReachesTheJobFile(t *testing.T) {
	written, err := Read("../testdata/plans/*.yaml")
	require.NoError(t, err)
	random := rand.New(rand.NewPCG(1, 0))
	for i := range 20 * len(written) {
		p := written[i%len(written)].Vary(random)
		job := p.Job("http://test")
		for n := range p.Workflows {
			whole := p.Workflows[n]
			for field, value := range reflect.ValueOf(&p.Workflows[n]).Elem().Fields() {
				if !value.IsZero() {
					value.SetZero()
					without := p.Job("http://test")
					p.Workflows[n] = whole
					require.NotEqual(t, job, without, "%s is missing from the job file of\n%v", field.Name, &p)
				}
			}
		}
	}
}

func TestAPrintedPlanCanBeReadAgain(t *testing.T) {
	written, err := Read("../testdata/plans/processes.yaml")
	require.NoError(t, err)
	varied := written[0].Vary(rand.New(rand.NewPCG(1, 0)))
	for _, p := range []Plan{written[0], varied} {
		read, err := readText(t, p.String())
		require.NoError(t, err)
		require.Equal(t, []Plan{p}, read)
	}
}

func TestAWrongPlanIsRefused(t *testing.T) {
	for more, want := range map[string]string{
		"fault: []":                          "fault",
		"faults: [{kind: kill, node: y-w1}]": `hits "y-w1"`,
		"faults: [{kind: kill, node: user}]": "cannot hit user",
		"episodes: [{target: burns}]":        `"burns"`,
		"actions: [{do: wait}]":              `"wait"`,
		"thresholds: [{figure: rate}]":       "must name a workflow",
		"findrate: true":                     "needs one workflow, a capacity",
	} {
		_, err := readText(t, "- {workflows: [{rate: 1, lasts: 1}], "+more+"}")
		require.ErrorContains(t, err, want)
	}
}
