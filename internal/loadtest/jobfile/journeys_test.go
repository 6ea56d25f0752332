package jobfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A journey, the input of windtunnel races, is a job file that may have more steps and values than a workflow of a load
// test.
func TestAJourneyMayBeLongerThanAWorkflow(t *testing.T) {
	journey := func(pairs int, last string) []byte {
		var b strings.Builder
		b.WriteString("name: j\ntarget: http://localhost:8080\nworkflows:\n- name: w\n  steps:\n")
		for i := range pairs {
			fmt.Fprintf(&b, "  - {name: a%d, http: {url: /a}, provide: {id%[1]d: {json: /id}}}\n", i)
			fmt.Fprintf(&b, "  - {name: b%d, http: {url: '/a/${id%[1]d}/${a0.id0}'}}\n", i)
		}
		return []byte(b.String() + last)
	}
	// The last argument of parse says that the file has journeys, which need no rate or duration.
	for _, pairs := range []int{70, 250} { // 70 pairs exceed only the limit on values.
		job, err := parse("j.yaml", journey(pairs, ""), true)
		require.NoError(t, err)
		require.Len(t, job.Spec.Workflows[0].Target.Iteration.Steps, 2*pairs)
	}
	for last, want := range map[string]string{
		"  - {name: c, http: {url: '/${id3}/${x}'}}": `j.yaml:266:.*steps\[260\].http.url: \${x}: no step before`,
		"  - {name: a1, http: {url: /}}":             `j.yaml:266:.*steps\[260\].name: "a1": another step`,
	} {
		_, err := parse("j.yaml", journey(130, last), true)
		require.Regexp(t, want, err)
	}
	_, err := parse("j.yaml", journey(501, ""), true)
	require.ErrorContains(t, err, "1002 of them: must be at most 1000: split the journey")
}
