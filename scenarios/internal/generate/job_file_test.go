package generate

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

func TestAGeneratedJobIsWhatTheCommandReadsFromItsFile(t *testing.T) {
	for seed := range uint64(100) {
		var file *JobFile
		check.Execute(check.Settings{Name: "draw", Chooser: choice.NewSeeded(seed)}, func(r *check.Run) {
			file = NewJobFile(r, []string{"dc-a", "dc-b"}, 2, 16*time.Second)
		})
		file.Thresholds[0].Aborts = file.Thresholds[0].Figure != Requests && seed%2 == 0
		read, err := jobfile.Parse("job.yaml", []byte(file.text()))
		require.NoError(t, err, file.text())
		read.Spec.Workflows[0].Engine = "scripted"
		spec, thresholds := file.Job()
		require.Equal(t, read.Thresholds, thresholds, file.text())
		require.Equal(t, read.Spec, spec, file.text())
	}
}

// text returns the content of the file.
func (f *JobFile) text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "name: j\ntarget: http://shop\ndatacenters: [%s]\nwarm_up: %v\nwindows: {size: %v}\n",
		strings.Join(f.Datacenters, ", "), f.WarmUp, f.Window)
	b.WriteString("thresholds:\n  send_lag_p99: 10s\n")
	if f.AllowsHoles {
		b.WriteString("  unwindowed: 100%\n")
	}
	b.WriteString("  require:\n")
	for _, t := range f.Thresholds {
		fmt.Fprintf(&b, "    - '%v'\n", t)
	}
	fmt.Fprintf(&b, "workflows:\n  - {name: wf, rate: %d/s, duration: %v, cores: %d, http: {url: /, timeout: %v}}\n",
		f.Rate, f.Duration, f.Cores, RequestTimeout)
	return b.String()
}
