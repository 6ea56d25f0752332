package verdict

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestAPlainRunConfirmsOnlyTheSameFailure(t *testing.T) {
	p := gotest.Package{Folder: "/m", Module: "/m", Library: "/go/src"}
	// silent is a failed check without a message, and simulated is the output of the simulated run that has found it.
	silent, simulated := &explore.Failure{Key: "a_test.go:9"}, "--- FAIL: TestA (0.00s)\n    a_test.go:3: started\n"
	leak := &explore.Failure{Kind: string(Leak), Key: "leak at a.go:4"}
	race := &explore.Failure{Kind: string(DataRace), Key: "data race at a.go:8"}
	deadlock := &explore.Failure{Kind: string(Deadlock), Key: "deadlock at a.go:4"}
	// left returns the output for a goroutine that is still blocked at a line after the test.
	left := func(line string) string {
		return LeftoverMarker + "goroutine 7 [chan send]:\nm.f()\n\t/m/a.go:" + line + " +0x1\n"
	}
	accesses := raceWarning + "\nRead at 0x1 by goroutine 7:\n  m.g()\n      /m/a.go:2 +0x1\n\n" +
		"Previous write at 0x1 by goroutine 8:\n  m.f()\n      /m/a.go:8 +0x1\n"
	for name, c := range map[string]struct {
		run   PlainRun
		cause *explore.Failure
		want  bool
	}{
		"no message":                  {PlainRun{Output: simulated}, silent, true},
		"another check":               {PlainRun{Output: simulated + "    a_test.go:5: wrong\n"}, silent, false},
		"another subtest":             {PlainRun{Output: simulated + "    --- FAIL: TestA/b (0.00s)\n"}, silent, false},
		"a crash instead":             {PlainRun{Output: simulated + "panic: no\n"}, silent, false},
		"the same leak":               {PlainRun{Passed: true, Output: left("4")}, leak, true},
		"the same deadlock":           {PlainRun{TimedOut: true, Output: left("4")}, deadlock, true},
		"another deadlock":            {PlainRun{TimedOut: true, Output: left("5")}, deadlock, false},
		"another leak":                {PlainRun{Passed: true, Output: left("5")}, leak, false},
		"accesses in the other order": {PlainRun{Output: accesses}, race, true},
	} {
		require.Equal(t, c.want, c.run.Shows(p, c.cause, []byte(simulated)), name)
	}
}

func TestAPlainRunConfirmsACheckOnlyWithItsMessageAndSubtest(t *testing.T) {
	cause := &explore.Failure{Key: "a_test.go:9", Subtest: "TestA/pay", Message: "payment 7\nis lost"}
	const lost = "    --- FAIL: TestA/pay (0.00s)\n        a_test.go:9: payment 8\n            is lost\nFAIL\n"
	for output, want := range map[string]bool{
		lost: true,
		strings.Replace(lost, "is lost", "has timed out", 1): false,
		strings.Replace(lost, "/pay", "/view", 1):            false,
	} {
		require.Equal(t, want, PlainRun{Output: output}.Shows(gotest.Package{}, cause, nil), output)
	}
}

func TestStoredFailureIsRecognizedInAPlainRun(t *testing.T) {
	need.Unix(t)
	p := gotest.Package{Folder: "/m", Module: "/m", Library: "/go/src"}
	const (
		check = "    /m/a_test.go:2: it is lost\n--- FAIL: TestA (0.00s)\n"
		hang  = "panic: test timed out after 1s\n\ngoroutine 7 [chan send]:\nm.f()\n\t/m/a.go:4 +0x1\n"
		race  = raceWarning + "\nRead at 0x1 by goroutine 7:\n  m.g()\n      /m/a.go:2 +0x1\n\n" +
			"Previous write at 0x1 by goroutine 8:\n  m.f()\n      /m/a.go:8 +0x1\n"
	)
	for _, c := range []struct {
		key, message, output string
		want                 bool
	}{
		{"a_test.go:2, called from a_test.go:9", "it is lost", check, true},
		{"a_test.go:25", "it is lost", check, false},
		{"deadlock at a.go:4", "m.f is at a.go:4 (chan send)", hang, true},
		{"deadlock at a.go:4", "m.f is at a.go:4 (chan send)\nm.g is at a.go:6 (select)", hang, false},
		{"data race at a.go:8", "", race, true},
		{"data race at a.go:9", "", race + strings.ReplaceAll(race, ":8", ":9"), false},
	} {
		stored := StoredIn(p, explore.File{Failure: explore.FileFailure{Key: c.key, Message: c.message}}, false)
		require.Equal(t, c.want, stored.IsInPlainRun(PlainRun{Output: c.output}.Failure(p), c.output), c)
	}
}
